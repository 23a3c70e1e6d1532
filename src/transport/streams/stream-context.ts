import type { Clock } from '../../platform/index.ts';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import type { Security } from '../tls/security.ts';
import type { PeerHandlers } from '../transport.ts';
import type { ReceiveWindows } from './receive-windows.ts';

/** Objects that all links and streams of a node share. */
export interface StreamContext {
  readonly clock: Clock;
  readonly limits: TransportLimits;
  readonly timing: TransportTiming;
  readonly notices: RateLimitedLog;
  readonly windows: ReceiveWindows;
  readonly handlers: PeerHandlers;
  readonly security: Security;
}
