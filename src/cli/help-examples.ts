import type { Command } from 'commander';

type Example = readonly [purpose: string, commandLine: string];

/** Ends the help of this command, and of all commands below it, with their examples. */
export function addExamples(command: Command, path: string = command.name()): void {
  const shown = (examples[path] ?? []).map(([purpose, commandLine]) => `  # ${purpose}\n  ${commandLine}`);
  command.addHelpText('after', `\n${shown.length === 1 ? 'Example' : 'Examples'}:\n${shown.join('\n')}`);
  for (const below of command.commands) addExamples(below, `${path} ${below.name()}`);
}

const examples: Readonly<Record<string, readonly Example[]>> = {
  holdfast: [
    ['Start a node on this machine', 'holdfast serve'],
    ['In another terminal, run a program under a lock', 'holdfast lock nightly -- ./report.sh'],
  ],
  'holdfast serve': [
    ['One node on this machine, with a dashboard', 'holdfast serve --ui'],
    [
      'The first of three nodes on a private network',
      'holdfast serve --node-id a --listen 10.0.0.1:7400 --insecure \\\n    --members a=10.0.0.1:7400,b=10.0.0.2:7400,c=10.0.0.3:7400',
    ],
  ],
  'holdfast lock': [
    [
      'Run a job, unless another holds its lock for 5 more seconds',
      'holdfast lock nightly --timeout 5s -- ./report.sh',
    ],
    ['Run at most three at a time', 'holdfast lock encoders --semaphore 3 -- ./encode.sh'],
  ],
  'holdfast elect': [
    ['Run one scheduler among all machines', 'holdfast elect scheduler --value 10.0.0.7:8080 -- ./scheduler'],
    ['Show who leads', 'holdfast elect scheduler --observe'],
  ],
  'holdfast status': [
    ['Ask one node, and through it all others', 'holdfast status --endpoints db1:7400 --tls-dir ops'],
  ],
  'holdfast locks': [
    ['Show who holds a lock, and who waits for it', 'holdfast locks nightly'],
    ['Show what one node knows while the cluster has no leader', 'holdfast locks --local'],
  ],
  'holdfast sessions': [
    ['List the sessions', 'holdfast sessions'],
    ['Release all locks of one of them', 'holdfast sessions --close 17 --reason "its machine is switched off"'],
  ],
  'holdfast release': [
    ['Ask the holder to finish', 'holdfast release nightly --ask --reason "maintenance at noon"'],
    ['Take the lock from one holder', 'holdfast release nightly --force --token 230867901349889'],
  ],
  'holdfast watch': [['Follow the locks whose names begin with invoices/', 'holdfast watch --prefix invoices/']],
  'holdfast ui': [['Serve it at http://127.0.0.1:9400/', 'holdfast ui --endpoints db1:7400 --tls-dir ops']],
  'holdfast members': [['List the members, and which of them vote', 'holdfast members']],
  'holdfast members add': [['Grow from three voters to five', 'holdfast members add d e']],
  'holdfast members remove': [['Remove two nodes that are stopped', 'holdfast members remove d e']],
  'holdfast members resize': [['Return to three voters', 'holdfast members resize 3']],
  'holdfast members policy': [
    ['Let a standby replace a voter after 5 minutes', 'holdfast members policy --replace-dead on --dead-after 5m'],
  ],
  'holdfast members transfer-leader': [
    ['Before you stop the leader for maintenance', 'holdfast members transfer-leader'],
    ['Let node b lead', 'holdfast members transfer-leader b'],
  ],
  'holdfast replace': [['Node c runs again, with a new disk', 'holdfast replace c --timeout 2m']],
  'holdfast wipe': [['Make the stopped node c blank', 'holdfast wipe holdfast-data/c --yes']],
  'holdfast backup': [
    ['Back up a running cluster', 'holdfast backup locks.jsonl'],
    [
      'Keep a compressed copy of each backup that succeeds',
      'holdfast backup locks.jsonl && gzip -c locks.jsonl > "locks-$(date +%FT%T).gz"',
    ],
    ['Rescue the data of a stopped node', 'holdfast backup locks.jsonl --data-dir holdfast-data/a'],
  ],
  'holdfast restore': [['Fill a cluster that was started with --sealed', 'holdfast restore locks.jsonl']],
  'holdfast unseal': [['Open it when the locks of an earlier cluster have expired', 'holdfast unseal']],
  'holdfast level': [
    ['Before an upgrade, keep the way back open', 'holdfast level --hold'],
    ['When all nodes are upgraded, use the new features', 'holdfast level --raise'],
  ],
  'holdfast tokens': [['A database has seen the token 500 of another service', 'holdfast tokens raise --above 500']],
  'holdfast tokens raise': [
    ['A database has seen the token 500 of another service', 'holdfast tokens raise --above 500'],
  ],
  'holdfast health': [['Wait up to a minute until the node on this machine is ready', 'holdfast health --wait 60s']],
  'holdfast cert': [
    ['Make an authority, and the certificate of node a', 'holdfast cert node a db1.example.org'],
    ['Make the certificate of a client', 'holdfast cert client ops'],
  ],
  'holdfast cert node': [
    ['For a node that others reach by name or address', 'holdfast cert node a db1.example.org 10.0.0.1'],
    ['Renew it', 'holdfast cert node a --renew'],
  ],
  'holdfast cert client': [['Valid for 90 days', 'holdfast cert client ops --days 90']],
  'holdfast token': [
    ['Make a token for the client billing', 'holdfast token billing'],
    ['Write it to a file for --token-file', 'holdfast token billing --quiet > billing.token'],
  ],
  'holdfast completion': [
    ['Install it for fish', 'holdfast completion fish > ~/.config/fish/completions/holdfast.fish'],
  ],
  'holdfast demo': [['Run it for half a minute', 'holdfast demo --seconds 30']],
};
