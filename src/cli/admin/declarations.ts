import { type Command, Option } from 'commander';
import { defaultDeadAfterMs } from '../../commands/dead-after.ts';
import { durationText, homePath } from '../../config/index.ts';
import { durationFlag } from '../common/duration.ts';
import { addClientFlags, addJson, count, durationOption, examples } from '../common/flags.ts';
import { warnOfIgnoredFlags } from '../common/ignored-flags.ts';
import type { BackupFlags, RestoreFlags, UnsealFlags } from './backup.ts';
import type { CertificateFlags } from './cert.ts';
import type { LevelFlags, TokensFlags } from './level.ts';
import type { AddFlags, MembersFlags, PolicyFlags } from './members.ts';
import type { ReplaceFlags } from './replace.ts';
import type { TokenFlags } from './token.ts';

// Commands that change the members, data and feature level of a cluster, or make credentials for it.

const replaceTimeoutMs = 20_000;
const daysDefault = 365;

/** `holdfast members` and its subcommands. */
export function addMembers(root: Command): void {
  const members = root
    .command('members')
    .description('show, add and remove the members of the cluster')
    // It has the same flags as its subcommands.
    .enablePositionalOptions()
    .addHelpText('after', examples(['List the members, and which of them vote', 'holdfast members']))
    .action(async (flags: MembersFlags) => {
      const { showMembers } = await import('./members.ts');
      await showMembers(flags);
    });
  addClientFlags(addJson(members));
  for (const add of [addMembersAdd, addMembersRemove, addMembersResize, addMembersPolicy, addMembersTransferLeader])
    add(members);
}

function addMembersAdd(members: Command): void {
  const add = members
    .command('add')
    .description('admit new nodes, which run with --join and an empty data directory; several in one step')
    .argument('<nodes...>', 'their node ids')
    .option('--standby', 'they vote only when they are needed: see holdfast members policy')
    .option('--observer', 'they replicate and serve clients, but never vote')
    .addHelpText('after', examples(['Grow from three voters to five', 'holdfast members add d e']))
    .action(async (nodes: readonly string[], flags: AddFlags) => {
      const { addMembers: run } = await import('./members.ts');
      await run(nodes, flags);
    });
  addClientFlags(addJson(add));
}

function addMembersRemove(members: Command): void {
  const remove = members
    .command('remove')
    .description('remove nodes from the cluster; several in one step')
    .argument('<nodes...>', 'their node ids')
    .option('--force', 'even if they are running')
    .addHelpText('after', examples(['Remove two nodes that are stopped', 'holdfast members remove d e']))
    .action(async (nodes: readonly string[], flags: MembersFlags & { force?: boolean }) => {
      const { removeMembers } = await import('./members.ts');
      await removeMembers(nodes, flags);
    });
  addClientFlags(addJson(remove));
}

function addMembersResize(members: Command): void {
  const resize = members
    .command('resize')
    .description('change the number of voting members; lowering it removes the nodes that are furthest behind')
    .argument('<voters>', '1 to 9', count('voters', 9))
    .addHelpText('after', examples(['Return to three voters', 'holdfast members resize 3']))
    .action(async (voters: number, flags: MembersFlags) => {
      const { resizeMembers } = await import('./members.ts');
      await resizeMembers(voters, flags);
    });
  addClientFlags(addJson(resize));
}

function addMembersPolicy(members: Command): void {
  const policy = members
    .command('policy')
    .description('show or change how the leader chooses voters by itself; it never reduces their number')
    .option('--voters <auto|manual>', 'auto: 1 voter with up to 2 members, 3 with up to 4, then 5')
    .option('--replace-dead <on|off>', 'let a standby vote in place of a voter that is silent')
    .addOption(
      new Option(
        '--dead-after <duration>',
        `how long a voter must be silent; at least 1m, default ${durationText(defaultDeadAfterMs)}`,
      ).argParser(durationFlag('--dead-after')),
    )
    .addHelpText(
      'after',
      examples([
        'Let a standby replace a voter after 5 minutes',
        'holdfast members policy --replace-dead on --dead-after 5m',
      ]),
    )
    .action(async (flags: PolicyFlags) => {
      const { memberPolicy } = await import('./members.ts');
      await memberPolicy(flags);
    });
  addClientFlags(addJson(policy));
}

function addMembersTransferLeader(members: Command): void {
  const transfer = members
    .command('transfer-leader')
    .description('transfer leadership to another voter; locks and sessions stay')
    .argument('[node]', 'its node id; default: any other voter that can lead')
    .addHelpText(
      'after',
      examples(
        ['Before you stop the leader for maintenance', 'holdfast members transfer-leader'],
        ['Make node b the leader', 'holdfast members transfer-leader b'],
      ),
    )
    .action(async (node: string | undefined, flags: MembersFlags) => {
      const { transferLeader } = await import('./members.ts');
      await transferLeader(node, flags);
    });
  addClientFlags(addJson(transfer));
}

export function addReplace(root: Command): void {
  const command = root
    .command('replace')
    .description('replace a lost or quarantined node with its new, blank data directory')
    .argument('<node>', 'its node id')
    .addOption(durationOption('--timeout', 'how long to wait until the new node is a voter', replaceTimeoutMs))
    .addHelpText('after', replaceHelp)
    .addHelpText('after', examples(['Node c runs again, with a new disk', 'holdfast replace c --timeout 2m']))
    .action(async (node: string, flags: ReplaceFlags) => {
      const { replaceNode } = await import('./replace.ts');
      await replaceNode(node, flags);
    });
  addClientFlags(addJson(command));
}

const replaceHelp = `
Steps:
  1. stop the node if it still runs; the others must have a quorum without it
  2. holdfast wipe <its data directory> --yes
  3. start it again with the same node id, --join, and the others in --members; it waits, blank
  4. holdfast replace <node> --endpoints <a working node>
The node joins as a learner, catches up, and then becomes a voter in place of the old one.`;

export function addWipe(root: Command): void {
  const command = root
    .command('wipe')
    .description('move the data of a stopped node aside, so that it starts blank; see holdfast replace --help')
    .argument('<data-dir>', 'its data directory', homePath)
    .option('--yes', 'required: confirms that the cluster has a quorum without this node')
    .addHelpText('after', examples(['Make the stopped node c blank', 'holdfast wipe holdfast-data/c --yes']))
    .action(async (dataDir: string, flags: { yes?: boolean; json?: boolean }) => {
      const { wipe } = await import('./replace.ts');
      await wipe(dataDir, flags);
    });
  addJson(command);
}

export function addBackup(root: Command): void {
  const backup = root
    .command('backup')
    .description(
      'write registers, limits of semaphores, sticky holds, leases and the counters to a file; it contains secrets',
    )
    .argument('<file>', 'replaced only when the new backup is complete; - for standard output', homePath)
    .option('--local', 'back up what the connected node has, without asking a quorum')
    .option(
      '--data-dir <path>',
      'read the data of a stopped node instead; it is not changed, and may be read-only',
      homePath,
    )
    .addHelpText('after', backupHelp)
    .addHelpText(
      'after',
      examples(
        ['Back up a running cluster', 'holdfast backup locks.jsonl'],
        [
          'Keep a compressed copy of each backup that succeeds',
          'holdfast backup locks.jsonl && gzip -c locks.jsonl > "locks-$(date +%FT%T).gz"',
        ],
        ['Rescue the data of a stopped node', 'holdfast backup locks.jsonl --data-dir holdfast-data/a'],
      ),
    )
    .action(async (file: string, flags: BackupFlags) => {
      const ofCluster = Object.keys(flags).filter((key) => key !== 'dataDir' && key !== 'json');
      if (flags.dataDir !== undefined) warnOfIgnoredFlags(backup, ofCluster, 'with --data-dir');
      const { backUp } = await import('./backup.ts');
      await backUp(file, flags);
    });
  addClientFlags(addJson(backup));
}

const backupHelp = `
Sessions and their locks are not in it: they end with the cluster.
If the file is a backup of another cluster, it is kept beside the new one, with that cluster's id
in its name.`;

export function addRestore(root: Command): void {
  const restore = root
    .command('restore')
    .description('fill a new cluster from a backup, and open it')
    .argument('<file>', 'written by holdfast backup; - for standard input', homePath)
    .option('--no-wait', 'open the cluster at once, because no process of the lost cluster is running')
    .addHelpText('after', restoreHelp)
    .addHelpText('after', examples(['Fill a cluster that was started with --sealed', 'holdfast restore locks.jsonl']))
    .action(async (file: string, flags: RestoreFlags) => {
      const { restore: run } = await import('./backup.ts');
      await run(file, flags);
    });
  addClientFlags(addJson(restore));
}

const restoreHelp = `
If the disks of a majority are lost:
  1. stop all nodes; for one that is left, run holdfast backup FILE --data-dir <its data directory>
  2. holdfast wipe <data directory> --yes for each
  3. start the first members again with --sealed and without --join
  4. holdfast restore FILE
If the command is interrupted, the cluster stays sealed: run it again.`;

export function addUnseal(root: Command): void {
  const unseal = root
    .command('unseal')
    .description('open a new cluster that was started with --sealed and needs no backup')
    .option('--no-wait', 'open it at once, because no process of an earlier cluster is running')
    .addHelpText('after', examples(['Open it when the locks of an earlier cluster have expired', 'holdfast unseal']))
    .action(async (flags: UnsealFlags) => {
      const { openSealed: run } = await import('./backup.ts');
      await run(flags);
    });
  addClientFlags(addJson(unseal));
}

export function addLevel(root: Command): void {
  const command = root
    .command('level')
    .description('show the feature level of the cluster, and which levels its nodes support')
    .option('--hold', 'keep it where it is, so that nodes can roll back to the earlier version')
    .option(
      '--raise',
      'raise it to enable the newest features; after that, nodes cannot roll back to an earlier version',
    )
    .addHelpText(
      'after',
      examples(
        ['Before an upgrade, keep the way back open', 'holdfast level --hold'],
        ['When all nodes are upgraded, use the new features', 'holdfast level --raise'],
      ),
    )
    .action(async (flags: LevelFlags) => {
      const { showLevel } = await import('./level.ts');
      await showLevel(flags);
    });
  addClientFlags(addJson(command));
}

export function addTokens(root: Command): void {
  const tokens = root
    .command('tokens')
    .description('raise the counter of fencing tokens')
    .addHelpText(
      'after',
      examples(['A database has seen the token 500 of another service', 'holdfast tokens raise --above 500']),
    );
  const command = tokens
    .command('raise')
    .description('make all later fencing tokens higher than a given one; never lowers them')
    .requiredOption('--above <token>', 'the highest token that any resource has seen', count('--above', 2 ** 52))
    .addHelpText(
      'after',
      examples(['A database has seen the token 500 of another service', 'holdfast tokens raise --above 500']),
    )
    .action(async (flags: TokensFlags) => {
      const { raiseTokens } = await import('./level.ts');
      await raiseTokens(flags);
    });
  addClientFlags(addJson(command));
}

/** `holdfast cert`: certificates for a first try, or for a small cluster. */
export function addCert(root: Command): void {
  const cert = root
    .command('cert')
    .description('make certificates with OpenSSL; the first run also creates their authority')
    .addHelpText(
      'after',
      examples(
        ['Make an authority, and the certificate of node a', 'holdfast cert node a db1.example.org'],
        ['Make the certificate of a client', 'holdfast cert client ops'],
      ),
    );
  const withFlags = (command: Command): Command =>
    addJson(command)
      .option('--dir <path>', 'directory of the authority and of all certificates', homePath, 'certs')
      .option('--days <count>', 'how long the certificate is valid', count('--days', 3_650), daysDefault)
      .option('--renew', 'replace a certificate and its key; running nodes use the new ones after 10 seconds');
  withFlags(
    cert
      .command('node')
      .description('make the certificate of a node')
      .argument('<node>', 'its node id')
      .argument(
        '[hosts...]',
        'names and IP addresses where others connect to it; with --renew, defaults to the current ones',
      )
      .addHelpText(
        'after',
        examples(
          ['For a node that others reach by name or address', 'holdfast cert node a db1.example.org 10.0.0.1'],
          ['Renew it', 'holdfast cert node a --renew'],
        ),
      ),
  ).action(async (node: string, hosts: readonly string[], flags: CertificateFlags) => {
    const { makeNodeCertificate } = await import('./cert.ts');
    makeNodeCertificate(node, hosts, flags);
  });
  withFlags(
    cert
      .command('client')
      .description('make the certificate of a client')
      .argument('<name>', 'its name in permissions and events')
      .addHelpText('after', examples(['Valid for 90 days', 'holdfast cert client ops --days 90'])),
  ).action(async (name: string, flags: CertificateFlags) => {
    const { makeClientCertificate } = await import('./cert.ts');
    makeClientCertificate(name, flags);
  });
}

export function addToken(root: Command): void {
  const command = root
    .command('token')
    .description('make a secret token for a client, and its line for the permissions file')
    .argument('<name>', 'the name of the client in permissions and events')
    .addOption(
      new Option('--quiet', 'print only the token; its line for --auth goes to standard error').conflicts('json'),
    )
    .addHelpText(
      'after',
      examples(
        ['Make a token for the client billing', 'holdfast token billing'],
        ['Write it to a file for --token-file', 'holdfast token billing --quiet > billing.token'],
      ),
    )
    .action(async (name: string, flags: TokenFlags) => {
      const { makeToken } = await import('./token.ts');
      makeToken(name, flags);
    });
  addJson(command);
}
