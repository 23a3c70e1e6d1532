import { networkInterfaces } from 'node:os';
import { type Founders, fleetTtlMsMax, foundersMax, isNodeId } from '../../commands/index.ts';
import { outOfRange, wrongType } from '../../errors.ts';
import type { JoiningOptions } from '../../options.ts';
import { bindContext, formatAddress, isAddress, messageOf, parseAddress } from '../../platform/index.ts';
import { type Application, checkFounders, checkNodeOptions, type NodeSettings } from '../../settings.ts';

/**
 * With fewer, a process that was told only of itself could found a cluster beside that of its fleet.
 */
const foundersMin = 3;

/** How a node of the process starts. */
export interface NodeStart {
  /** Whether it founds a cluster together with the other founders. */
  readonly founds: boolean;
  /** The founders, or members of the cluster that it joins. */
  readonly members: Readonly<Record<string, string>>;
}

/** Validated options of a process with `join: 'auto'`. */
export interface JoiningSettings {
  readonly founders: Readonly<Record<string, string>>;
  readonly discover: JoiningOptions['discover'];
  /** The option `founded`. */
  readonly isFounded: boolean;
  /** The settings that the process uses itself. */
  readonly own: NodeSettings;
  /** The settings of a node. It shares the certificates and permissions that are in force in the process. */
  readonly node: (start: NodeStart) => NodeSettings;
}

/** Throws a TypeError or RangeError that names the option, the expected value and the next step. */
export function checkJoiningOptions(options: JoiningOptions, application?: Application): JoiningSettings {
  const {
    founders: given,
    discover,
    founded = false,
    onlyFoundersVote = false,
    join: _,
    ...rest
  }: Partial<JoiningOptions> & Pick<JoiningOptions, 'dataDir'> = options;
  if ('members' in rest && rest.members !== undefined) {
    throw wrongType("members contradicts join: 'auto': name the same nodes in founders instead");
  }
  if (given === undefined || given === null) {
    const example = "founders: 'holdfast-{0..2}.holdfast:7400'";
    throw wrongType(`join: 'auto' needs founders, the nodes that start the cluster, such as ${example}`);
  }
  if (rest.nodeId === undefined) {
    throw wrongType("join: 'auto' needs a nodeId of its own for each process, such as its host name");
  }
  if (rest.listen === undefined) {
    throw wrongType("join: 'auto' needs listen: the address of the node that this process may host");
  }
  if ('shared' in rest && rest.shared === true) {
    throw wrongType(
      "shared contradicts join: 'auto': processes of one machine need either a dataDir each, or shared without join",
    );
  }
  if (rest.sessionTtl !== undefined && rest.sessionTtl > fleetTtlMsMax) {
    const why = 'because a new cluster waits that long before its first grant';
    throw outOfRange(`sessionTtl: expected at most ${fleetTtlMsMax} with join: 'auto', ${why}, not ${rest.sessionTtl}`);
  }
  if (typeof given !== 'string' && (typeof given !== 'object' || Array.isArray(given))) {
    throw wrongType("founders must be an object such as { a: '10.0.0.1:7400' }, or a template such as h-{0..2}.h:7400");
  }
  checkDiscover(discover);
  if (typeof founded !== 'boolean') throw wrongType('founded must be true or false');
  if (typeof onlyFoundersVote !== 'boolean') throw wrongType('onlyFoundersVote must be true or false');
  const founders = typeof given === 'string' ? expandFounders(given) : given;
  const count = Object.keys(founders).length;
  if (count < foundersMin || count > foundersMax) {
    const why = 'fewer cannot replace a lost one. For a single node, leave join and founders out';
    throw outOfRange(`founders: expected ${foundersMin} to ${foundersMax} nodes, not ${count}; ${why}`);
  }
  const isFounder = Object.hasOwn(founders, rest.nodeId);
  if (isFounder && parseAddress(rest.listen).address?.port === 0) {
    throw wrongType('listen: a founder needs a fixed port, because the others find it there');
  }
  const options_ = isFounder ? rest : { ...rest, advertise: rest.advertise ?? reachable(rest.listen) };
  const settings = ({ founds, members: known }: NodeStart, inForce?: NodeSettings): NodeSettings => {
    const check = { mayChoosePort: !isFounder, inForce };
    const checked = checkNodeOptions({ ...options_, join: !founds, members: known }, check);
    const recorded: Founders = { nodeIds: Object.keys(founders).sort(), ttlMax: fleetTtlMsMax };
    return { ...checked, founders: recorded, isFounded: founded, onlyFoundersVote, application };
  };
  checkFounders(founders);
  const own = settings({ founds: isFounder, members: founders });
  const source = typeof discover === 'function' ? bindContext(discover) : discover;
  const ofFleet = { join: 'auto', founders: { ...founders }, founded, onlyFoundersVote, members: undefined };
  const thread = own.thread && { ...own.thread, discover: source, options: { ...own.thread.options, ...ofFleet } };
  return {
    founders,
    discover: source,
    isFounded: founded,
    own: { ...own, thread },
    node: (start) => settings(start, own),
  };
}

function checkDiscover(discover: unknown): void {
  if (discover === undefined || typeof discover === 'function') return;
  const isName =
    typeof discover === 'string' && discover.startsWith('dns:') && isAddress(discover.slice('dns:'.length));
  if (!isName) {
    throw wrongType('discover must be dns:name:port, such as dns:holdfast.default.svc:7400, or a function');
  }
}

/** Expands a template such as `holdfast-{0..2}.holdfast:7400` to node ids and addresses. */
export function expandFounders(template: string): Readonly<Record<string, string>> {
  const [, before, first, last, after] = /^([^{}]*)\{(\d{1,4})\.\.(\d{1,4})\}([^{}]*)$/.exec(template) ?? [];
  const expected = 'expected one range of numbers, such as holdfast-{0..2}.holdfast:7400, or node ids with addresses';
  if (before === undefined || after === undefined || Number(last) < Number(first)) {
    throw wrongType(`founders: ${JSON.stringify(template.slice(0, 80))} is not a template; ${expected}`);
  }
  const count = Number(last) - Number(first) + 1;
  if (count > foundersMax) throw outOfRange(`founders: expected ${foundersMin} to ${foundersMax} nodes, not ${count}`);
  const found = Array.from({ length: count }, (_, at) => `${before}${Number(first) + at}${after}`).map((address) => {
    const [nodeId = ''] = address.split(/[.:]/);
    return [nodeId, address] as const;
  });
  const byId = Object.fromEntries(found);
  if (Object.keys(byId).length === count && Object.keys(byId).every(isNodeId)) return byId;
  const text = 'the part before the first dot is the node id, and must differ for each founder';
  throw wrongType(`founders: ${text}: give node ids with addresses instead, such as { a: '10.0.0.1:7400' }`);
}

/** A wildcard address is of no use to others. Undefined if `listen` says where they reach this node. */
function reachable(listen: string): string | undefined {
  const { address } = parseAddress(listen);
  if (address?.host !== '0.0.0.0' && address?.host !== '::') return undefined;
  const { port } = address;
  if (port === 0) throw advertiseNeeded(listen, 'port 0 is chosen later');
  const ofIpv4 = ownHosts(listen, 'IPv4');
  const found = ofIpv4.length === 0 && address.host === '::' ? ownHosts(listen, 'IPv6') : ofIpv4;
  const [only] = found;
  if (only !== undefined && found.length === 1) return formatAddress({ host: only, port });
  if (only === undefined && address.host !== '::') throw advertiseNeeded(listen, 'this machine has no IPv4 address');
  throw advertiseNeeded(listen, `this machine has ${found.length} addresses`);
}

/** Every interface has such an IPv6 address, which others cannot use without a zone of their own. */
const linkLocal = /^fe[89ab][0-9a-f]:/i;

function ownHosts(listen: string, wanted: 'IPv4' | 'IPv6'): readonly string[] {
  try {
    return Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ internal, family, address }) => !internal && family === wanted && !linkLocal.test(address))
      .map(({ address }) => address);
  } catch (error) {
    // A sandbox may forbid the question, as systemd does without AF_NETLINK in RestrictAddressFamilies.
    throw advertiseNeeded(listen, `the system does not report the addresses of this machine (${messageOf(error)})`);
  }
}

const advertiseNeeded = (listen: string, why: string): Error =>
  wrongType(`advertise is needed, because listen is ${listen} and ${why}: set it to the address for other processes`);
