import { quotedAddress, unwrapped } from '../../config/index.ts';
import { defaultAddress } from '../../defaults.ts';
import { parseAddress } from '../../platform/index.ts';
import { usageFailure } from '../output/exit-codes.ts';

export interface EndpointFlags {
  readonly endpoints?: string;
}

/** Returns the endpoints from the flag, or else from `HOLDFAST_ENDPOINTS`, or else the default port on this host. */
export function endpointsFrom(flags: EndpointFlags, environment: NodeJS.ProcessEnv): readonly string[] {
  const ours = environment['HOLDFAST_ENDPOINTS'];
  const where = flags.endpoints === undefined && ours !== undefined ? 'HOLDFAST_ENDPOINTS' : '--endpoints';
  const listed = (flags.endpoints ?? unwrapped(ours ?? defaultAddress)).split(',').map((one) => one.trim());
  const endpoints = [...new Set(listed.filter((one) => one !== ''))];
  if (endpoints.length === 0) throw usageFailure(`${where}: expected host:port[,host:port...], got nothing`);
  const wrong = endpoints.find((one) => (parseAddress(one, 'lenient').address?.port ?? 0) === 0);
  if (wrong !== undefined)
    throw usageFailure(`${where}: expected host:port[,host:port...], got ${quotedAddress(wrong)}`);
  return endpoints;
}
