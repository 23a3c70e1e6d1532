import { z } from 'zod';
import type { QuotaUsage } from '../commands/index.ts';
import { schemaOf } from './answer-schema.ts';
import { isQuotaName } from './quotas.ts';

/**
 * What a node tells `holdfast doctor` about itself. It travels in the field `checkup` of the answer to the query `status`.
 * It is no part of the public `NodeStatus`.
 */
export interface Checkup {
  /** An idle leader hears of its members only five times in this span. */
  readonly electionTimeoutMs: number;
  /** Absent if the system does not tell. With less free space than the reserve, the node accepts no new locks. */
  readonly disk?: { readonly freeBytes: number; readonly reserveBytes: number } | undefined;
  /** How many more files its file system can hold. Absent if that sets no limit. */
  readonly freeInodes?: number | undefined;
  /** The cause of the `sickness` in its status. Absent if it is healthy. */
  readonly sicknessCause?: SicknessCause | undefined;
  /** The members that lack entries which they have acknowledged to this leader. Absent before it is a member. */
  readonly revertedMembers?: readonly string[] | undefined;
  /** The peers whose latest handshake with this node was refused. Absent for a simulated node. */
  readonly refusals?: readonly PeerRefusal[] | undefined;
  /** The peers whose hosts have refused its latest connection. Absent for a simulated node. */
  readonly notListening?: readonly string[] | undefined;
  /** The peers that it reaches at another address than they advertise. Absent for a simulated node. */
  readonly addressMismatches?:
    | readonly { readonly nodeId: string; readonly advertised: string; readonly reachedAt: string }[]
    | undefined;
  /** The members to which this leader keeps failing to send its snapshot. */
  readonly failedSnapshots: readonly FailedSnapshots[];
  /** Empty if the node has no lock table. `denied`: see {@link withoutQuotas}. */
  readonly quotas?: readonly QuotaUsage[] | 'denied' | undefined;
  /** Absent for a simulated node. */
  readonly process?: ProcessCheckup | undefined;
  /** Absent for a simulated node, and for a client without the permission `admin`. */
  readonly configuration?: ConfigurationCheckup | undefined;
}

/** The part that only the host of a node knows. */
export type HostCheckup = Pick<
  Checkup,
  'process' | 'configuration' | 'refusals' | 'notListening' | 'addressMismatches'
>;

const sicknessCauses = ['disk', 'loop', 'links', 'hanging-disk', 'full-disk', 'unreachable-leader'] as const;

export type SicknessCause = (typeof sicknessCauses)[number];

export interface PeerRefusal {
  readonly nodeId: string;
  readonly by: 'peer' | 'us';
  /** A `RefusalCode` of the transport. Later releases may add some. */
  readonly code: string;
  readonly text: string;
  /** Set if this node has refused a peer that has no data. */
  readonly isBlank?: true | undefined;
}

export interface FailedSnapshots {
  readonly nodeId: string;
  /** Failures in a row. */
  readonly count: number;
  /** Of the last failure, in words for people. */
  readonly reason: string;
}

export interface ProcessCheckup {
  /** Present only while the heap of the node is low, or else the memory of its container. */
  readonly lowMemory?:
    | { readonly kind: 'heap' | 'container'; readonly liveBytes: number; readonly limitBytes: number }
    | undefined;
  /** Absent if the system does not tell. */
  readonly descriptors?: { readonly open: number; readonly limit: number } | undefined;
  /** The last recent block of an event loop that the node shares with an application. Absent without any. */
  readonly loopBlock?: { readonly ms: number; readonly agoMs: number } | undefined;
}

export interface ConfigurationCheckup {
  /** The version of the package. Absent if an application was bundled without its manifest. */
  readonly release?: string | undefined;
  /** `host:port`. Absent unless the node listens beyond loopback. */
  readonly exposedAt?: string | undefined;
  /** `optional`: the node has both `tls` and `insecure`. */
  readonly tls: 'off' | 'optional' | 'required';
  /** Negative once the certificate has expired. Absent without TLS. */
  readonly certificateLeftMs?: number | undefined;
  /** Why the TLS files on its disk are not in force. Absent if they are. */
  readonly refusedTls?: string | undefined;
  /** The same for its file of permissions. */
  readonly refusedAuth?: string | undefined;
  /** With an empty data directory, the options of the node would let it found a cluster that grants locks. */
  readonly mayFound: boolean;
}

/** Reads the answer to the query `status`. Undefined if it has no checkup, or one of a form that is not known here. */
export const checkupIn = (answer: unknown): Checkup | undefined => answerSchema.safeParse(answer).data?.checkup;

/** The answer to the query `status`, for a client without the permission `admin`. */
export function withoutConfiguration(answer: unknown): unknown {
  if (!hasCheckup(answer)) return answer;
  return { ...answer, checkup: { ...answer.checkup, configuration: undefined } };
}

/** The same answer for a client that may not inspect all names either, because quotas count the locks of everyone. */
export const withoutQuotas = (answer: unknown): unknown =>
  hasCheckup(answer) ? { ...answer, checkup: { ...answer.checkup, quotas: 'denied' } } : answer;

const hasCheckup = (answer: unknown): answer is { readonly checkup: object } =>
  isObject(answer) && 'checkup' in answer && isObject(answer.checkup);

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Leaves out the quotas that later releases add. */
const quotasSchema = z
  .array(z.object({ quota: z.string(), used: z.number(), limit: z.number() }))
  .transform((all) => all.flatMap(({ quota, used, limit }) => (isQuotaName(quota) ? [{ quota, used, limit }] : [])));

const answerFields = z.object({
  checkup: z.object({
    electionTimeoutMs: z.number(),
    disk: z.object({ freeBytes: z.number(), reserveBytes: z.number() }).optional(),
    freeInodes: z.number().optional(),
    sicknessCause: z.enum(sicknessCauses).optional().catch(undefined),
    revertedMembers: z.array(z.string()).optional(),
    refusals: z
      .array(
        z.object({
          nodeId: z.string(),
          by: z.enum(['peer', 'us']),
          code: z.string(),
          text: z.string(),
          isBlank: z.literal(true).optional(),
        }),
      )
      .optional(),
    notListening: z.array(z.string()).optional(),
    addressMismatches: z
      .array(z.object({ nodeId: z.string(), advertised: z.string(), reachedAt: z.string() }))
      .optional(),
    failedSnapshots: z.array(z.object({ nodeId: z.string(), count: z.number(), reason: z.string() })),
    quotas: z.union([quotasSchema, z.literal('denied')]).optional(),
    process: z
      .object({
        lowMemory: z
          .object({ kind: z.enum(['heap', 'container']), liveBytes: z.number(), limitBytes: z.number() })
          .optional(),
        descriptors: z.object({ open: z.number(), limit: z.number() }).optional(),
        loopBlock: z.object({ ms: z.number(), agoMs: z.number() }).optional(),
      })
      .optional(),
    configuration: z
      .object({
        release: z.string().optional(),
        exposedAt: z.string().optional(),
        tls: z.enum(['off', 'optional', 'required']),
        certificateLeftMs: z.number().optional(),
        refusedTls: z.string().optional(),
        refusedAuth: z.string().optional(),
        mayFound: z.boolean(),
      })
      .optional(),
  }),
});

const answerSchema = schemaOf<{ readonly checkup: Checkup }>()(answerFields);
