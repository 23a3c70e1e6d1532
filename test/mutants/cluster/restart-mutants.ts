import type { Mutant } from '../mutant.ts';

const marks = { tests: ['test/node/time-limits/time-marks.test.ts'] };
const file = { tests: ['test/storage/time-mark-file.test.ts'] };
const clients = { tests: ['test/node/peers/former-clients.test.ts'] };

/** The time between the runs of a single node. */
export const downtimeMutants: readonly Mutant[] = [
  {
    id: 'downtime-by-another-clock',
    guard: 'no time is counted across a reboot',
    in: 'TimeMarks',
    find: 'boot?.clockId !== mark.clockId ||',
    plant: 'boot === undefined ||',
    killer: marks,
  },
  {
    id: 'downtime-in-another-namespace',
    guard: 'no time is counted across time namespaces',
    in: 'clockIdNow',
    find: "if (!exists('/proc/self/ns/time')) return boot;",
    plant: "if (boot !== '') return boot;",
    killer: { tests: ['test/e2e/scenarios/short-scripts.real.test.ts'] },
  },
  {
    id: 'downtime-without-clock-step',
    guard: 'the counted time allows for the steps of the boot clock',
    in: 'TimeMarks',
    find: ' - bootClockStepMs)',
    plant: ' + 0 * bootClockStepMs)',
    killer: marks,
  },
  {
    id: 'downtime-for-later-entries',
    guard: 'a mark counts only for the entries up to its own',
    in: 'TimeMarks',
    find: 'appliedIndex() < mark.index',
    plant: 'appliedIndex() < restored.base.index + restored.entries.length',
    killer: marks,
  },
  {
    id: 'downtime-for-later-checkpoint',
    guard: 'a mark does not count for a table that has passed it',
    in: 'willApply',
    find: '  if (index < checkpoint.position.index) return false;\n',
    plant: '',
    killer: marks,
  },
  {
    id: 'downtime-of-another-history',
    guard: 'a mark counts only for a log that has its entry',
    in: 'willApply',
    find: 'found?.chain === chain',
    plant: 'found !== undefined || chain < 0',
    killer: marks,
  },
  {
    id: 'downtime-by-copied-mark',
    guard: 'a copy of a directory counts no time',
    in: 'originOf',
    find: 'await stat(path, { bigint: true })',
    plant: '{ ino: path, birthtimeNs: 0 }',
    killer: file,
  },
  {
    id: 'downtime-by-damaged-mark',
    guard: 'a damaged mark is ignored',
    in: 'readTimeMark',
    find: ' || !text.startsWith(checksumOf(body))',
    plant: '',
    killer: file,
  },
];

/** Nodes and processes that have lost their data. */
export const blankStartMutants: readonly Mutant[] = [
  {
    id: 'blank-start-ignores-clients',
    guard: 'a blank node waits after a client of another cluster has dialled it',
    in: 'FormerClients',
    find: " && this.#wait !== 'running';",
    plant: ';',
    killer: clients,
  },
  {
    id: 'blank-start-announced-early',
    guard: 'first members found no cluster while one of them waits',
    in: 'PeerRegistry',
    find: 'this.isBlank ? this.#announced :',
    plant: 'this.isBlank ? this.#agreement.announced :',
    killer: clients,
  },
  {
    id: 'blank-start-listens-while-blocked',
    guard: 'a blocked event loop does not use up the time for listening',
    in: 'listeningSteps',
    find: 'listeningSteps = 10',
    plant: 'listeningSteps = 1',
    killer: clients,
  },
  {
    id: 'blank-start-holder-dials-rarely',
    guard: 'a client with a session dials often enough to be heard',
    in: 'dialling',
    find: 'sessionPauseMsMax: 500',
    plant: 'sessionPauseMsMax: 5_000',
    killer: clients,
  },
  {
    id: 'blank-start-after-vanished-files',
    guard: 'a process whose files have vanished founds no cluster',
    in: 'JoiningProcess',
    find: ' && !this.#files.haveVanished;',
    plant: ';',
    killer: { tests: ['test/sim/fleet/scenarios/folders.long.test.ts'] },
  },
];
