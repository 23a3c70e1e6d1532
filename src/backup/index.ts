/** The lines of a backup: written from the facts of a lock table, and checked before a restore. */

export { type BackupHead, backupLines, headOf } from './lines.ts';
export { type Backup, clusterIdIn, lineCharsMax, readBackup } from './read-backup.ts';
export { inherited, restoreParts } from './restore-parts.ts';
