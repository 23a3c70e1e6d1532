import type { Mutant } from '../mutant.ts';

const raft = { tests: ['test/raft/address-change.test.ts'] };
const nodes = { tests: ['test/node/peers/addresses.long.test.ts'] };
const members = { tests: ['test/node/peers/peer-registry.test.ts'] };
const links = { tests: ['test/transport/peers/alternatives.test.ts'] };
const origins = { tests: ['test/transport/peers/origin.real.test.ts'] };

/** Guards around addresses that change while their nodes stay members. */
export const addressMutants: readonly Mutant[] = [
  {
    id: 'address-while-replacing',
    guard: 'no address is written while a newcomer catches up',
    in: 'refusalOfAddress',
    find: "return 'change-in-progress';\n  const known",
    plant: 'return undefined;\n  const known',
    killer: raft,
  },
  {
    id: 'address-unwritable',
    guard: 'an address that no configuration can hold stops no leader',
    in: 'refusalOfAddress',
    find: "return isNews && isWritable(member.address) ? undefined : 'bad-change';",
    plant: "return isNews || isWritable('') ? undefined : 'bad-change';",
    killer: raft,
  },
  {
    id: 'voters-in-one-step',
    guard: 'voters change by way of a joint configuration only',
    in: 'Membership',
    find: 'invariant(mayFollow(this.configuration, configuration),',
    plant: 'invariant(mayFollow(configuration, configuration),',
    killer: raft,
  },
  {
    id: 'address-before-formed',
    guard: 'no address is written before every first member has started',
    in: 'AddressWriter',
    find: 'hasStarted(id, table())',
    plant: "hasStarted(id, table()) || id !== ''",
    killer: nodes,
  },
  {
    id: 'address-of-older-run',
    guard: 'a process that has a successor proves no address',
    in: 'PeerRegistry',
    find: 'this.#runs.proofOfCopy(hello) === undefined',
    plant: 'hello !== undefined',
    killer: members,
  },
  {
    id: 'address-of-former-life',
    guard: 'a node that was replaced proves no address of its successor',
    in: 'PeerRegistry',
    find: 'this.#introductions.get().get(member)',
    plant: '[...this.#introductions.get().values()].find((hello) => hello.nodeId === nodeIdOf(member))',
    killer: members,
  },
  {
    id: 'address-of-reported-successor',
    guard: 'a process whose successor was met by another node proves no address',
    in: 'PeerAddresses',
    find: 'hello.run >= this.#runOf(member)',
    plant: 'hello.run >= 0',
    killer: members,
  },
  {
    id: 'address-unheard-while-blank',
    guard: 'a node with an empty disk looks for its cluster at the address that a member connected from',
    in: 'PeerRegistry',
    find: 'this.#addresses.introduced(hello);\n    this.processesChanged();\n    return {',
    plant: 'return {',
    killer: nodes,
  },
  {
    id: 'gone-from-an-old-address',
    guard: 'a refused connection at a former address of a peer does not mean that its process has exited',
    in: 'PeerLink',
    find: "const isGone = outcome.kind === 'refused' && this.#dialled === this.#home;",
    plant: "const isGone = outcome.kind === 'refused';",
    killer: links,
  },
  {
    id: 'origin-of-any-process',
    guard: 'a node introduces itself at the origin of a peer only if that very process answers there',
    in: 'answerSearches',
    find: 'if (isAskedFor(call.metadata, handlers.hello())) ',
    plant: '',
    killer: origins,
  },
  {
    id: 'origin-certified-by-its-ip',
    guard: 'the certificate at the origin of a peer must be valid for the advertised name',
    in: 'PeerLink',
    find: 'searchAt(origin, address, this.#optionsFor(address),',
    plant: 'searchAt(origin, address, this.#optionsFor({ ...address, host: origin.host }),',
    killer: origins,
  },
];
