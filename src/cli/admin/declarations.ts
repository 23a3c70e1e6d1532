import { type Command, Option } from 'commander';
import { durationFlag } from '../common/duration.ts';
import { addClientFlags, addJson, count } from '../common/flags.ts';
import type { AddFlags, MembersFlags, PolicyFlags } from './members.ts';

/** `holdfast members` and its subcommands. */
export function addMembers(root: Command): void {
  const members = root
    .command('members')
    .description('show, add and remove the members of the cluster')
    // It has the same flags as its subcommands.
    .enablePositionalOptions()
    .action(async (flags: MembersFlags) => {
      const { showMembers } = await import('./members.ts');
      await showMembers(flags);
    });
  addClientFlags(addJson(members));
  const add = members
    .command('add')
    .description('admit new nodes, which run with --join and an empty data directory; several in one step')
    .argument('<nodes...>', 'their node ids')
    .option('--standby', 'they vote only when they are needed: see holdfast members policy')
    .option('--observer', 'they replicate and serve clients, but never vote')
    .action(async (nodes: readonly string[], flags: AddFlags) => {
      const { addMembers: run } = await import('./members.ts');
      await run(nodes, flags);
    });
  addClientFlags(addJson(add));
  const remove = members
    .command('remove')
    .description('remove nodes from the cluster; several in one step')
    .argument('<nodes...>', 'their node ids')
    .option('--force', 'also if they are running')
    .action(async (nodes: readonly string[], flags: MembersFlags & { force?: boolean }) => {
      const { removeMembers } = await import('./members.ts');
      await removeMembers(nodes, flags);
    });
  addClientFlags(addJson(remove));
  const resize = members
    .command('resize')
    .description('change the number of voting members; fewer: the nodes that are furthest behind are removed')
    .argument('<voters>', '1 to 9', count('voters', 9))
    .action(async (voters: number, flags: MembersFlags) => {
      const { resizeMembers } = await import('./members.ts');
      await resizeMembers(voters, flags);
    });
  addClientFlags(addJson(resize));
  const policy = members
    .command('policy')
    .description('show or change how the leader chooses voters by itself; it never reduces their number')
    .option('--voters <auto|manual>', 'auto: 1 voter with up to 2 members, 3 with up to 4, then 5')
    .option('--replace-dead <on|off>', 'let a standby vote in place of a voter that is silent')
    .addOption(
      new Option('--dead-after <duration>', 'how long a voter must be silent; at least 1m, default 10m').argParser(
        durationFlag('--dead-after'),
      ),
    )
    .action(async (flags: PolicyFlags) => {
      const { memberPolicy } = await import('./members.ts');
      await memberPolicy(flags);
    });
  addClientFlags(addJson(policy));
  addTransferLeader(members);
}

function addTransferLeader(members: Command): void {
  const transfer = members
    .command('transfer-leader')
    .description('hand leadership to another voter; locks and sessions stay')
    .argument('[node]', 'its node id; default: any other voter that can lead')
    .action(async (node: string | undefined, flags: MembersFlags) => {
      const { transferLeader } = await import('./members.ts');
      await transferLeader(node, flags);
    });
  addClientFlags(addJson(transfer));
}
