import type { Mutant } from '../mutant.ts';

const table = { tests: ['test/table/restoration.test.ts'] };
const nodes = { tests: ['test/backup/nodes.test.ts'] };
const lines = { tests: ['test/backup/lines.test.ts'] };

/** Bugs of backups, sealed clusters and restores. */
export const backupMutants: readonly Mutant[] = [
  {
    id: 'counter-restored-as-it-was',
    guard: 'a restored cluster grants only tokens that the lost one cannot have granted since the backup',
    in: 'inherited',
    find: 'tokens: Math.max(floor, tokens + since)',
    plant: 'tokens: Math.max(1, tokens + 0 * since)',
    killer: { ...lines, seeds: 400 },
  },
  {
    id: 'copy-of-changing-data',
    guard: 'no backup is made of files that changed while they were copied',
    in: 'copyUnchanged',
    find: 'JSON.stringify(await dataOf(directory)) !== JSON.stringify(before)',
    plant: '(await dataOf(directory)).length !== before.length',
    killer: { tests: ['test/storage/scenarios/other-users.real.test.ts'] },
  },
  {
    id: 'versions-not-raised',
    guard: 'a restored register has a version that it never had',
    in: 'Restoration',
    find: 'version: registers.floor.version + 1',
    plant: 'version: 1',
    killer: { ...table, seeds: 400 },
  },
  {
    id: 'seal-forgotten',
    guard: 'a new leader knows that its cluster is sealed',
    in: 'restoreSeal',
    find: 'seal.phase = known;',
    plant: "seal.phase = known === 'sealed' ? 'none' : known;",
    killer: table,
  },
  {
    id: 'sealed-and-open',
    guard: 'a sealed cluster opens no session',
    in: 'Table',
    find: 'if (this.isSealed) return;',
    plant: 'if (this.isSealed && this.level < 0) return;',
    killer: table,
  },
  {
    id: 'seal-after-sessions',
    guard: 'no session is opened before a new cluster is sealed',
    in: 'FirstChange',
    find: "return this.#state !== 'over' && this.#deps.isNeeded();",
    plant: "return (this.#deps.isOptional ? this.#state !== 'over' : this.#state === 'idle') && this.#deps.isNeeded();",
    killer: nodes,
  },
  {
    id: 'sealed-by-some',
    guard: 'first members form a cluster only if all of them seal it',
    in: 'hashOfMembers',
    find: "if (isSealed) sorted.push(['sealed']);",
    plant: "if (isSealed && members[''] !== undefined) sorted.push(['sealed']);",
    killer: nodes,
  },
  {
    id: 'part-left-out',
    guard: 'the parts of a restore are applied in their order, without gaps',
    in: 'Restoration',
    find: ' || seal.part !== part',
    plant: ' || seal.part > part',
    killer: table,
  },
  {
    id: 'restored-over-locks',
    guard: 'a cluster that has granted something is not restored',
    in: 'restoreStep',
    find: "if (phase === 'none' && table.hasHadSessions) {",
    plant: "if (phase === 'none' && table.hasHadSessions && applied > 0) {",
    killer: nodes,
  },
  {
    id: 'backup-from-the-past',
    guard: 'a node that does not have the restore of its cluster yet is not backed up',
    in: 'isBehind',
    find: "seal.phase === 'none' && !hasHadSessions",
    plant: "seal.phase === 'none' && hasHadSessions && false",
    killer: nodes,
  },
  {
    id: 'hash-not-compared',
    guard: 'an edited backup is refused',
    in: 'BackupReader',
    find: 'if (sha256 !== this.#hash.hex)',
    plant: 'if (sha256 === undefined)',
    killer: lines,
  },
  {
    id: 'opened-too-early',
    guard: 'a restored cluster opens only after the longest session of the lost one',
    in: 'Restorer',
    find: 'if (wait) await this.#wait(until, onWait);',
    plant: '',
    killer: { tests: ['test/backup/waiting.long.test.ts'] },
  },
  {
    id: 'events-of-another-log',
    guard: 'a reader of events is notified when its position belongs to a lost cluster',
    in: 'RemoteQueries',
    find: 'if (isOtherCluster) this.#loseEvents();',
    plant: 'if (isOtherCluster && this.#refusal !== undefined) this.#loseEvents();',
    killer: { tests: ['test/backup/clients.test.ts'] },
  },
];
