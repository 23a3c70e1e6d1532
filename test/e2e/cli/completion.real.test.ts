import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { Terminal } from '../terminal.ts';

/** How each shell is started and loads the script. Its `holdfast` prints the words that it gets. */
const shells = {
  bash: ['exec bash --norc --noprofile -i', 'eval "$("$NODE" "$CLI" completion bash)"; holdfast() { echo "[$*]"; }'],
  zsh: [
    'exec zsh -f -i',
    'autoload -Uz compinit; compinit -u -D; eval "$("$NODE" "$CLI" completion zsh)"; holdfast() { echo "[$*]" }',
  ],
  fish: [
    `exec fish --no-config -i -C 'function fish_prompt; printf "@@ "; end'`,
    '$NODE $CLI completion fish | source; function holdfast; echo "[$argv]"; end',
  ],
} as const;

const tab = '\t';

it.for(Object.entries(shells))(
  '%s completes commands, flags, choices and the program under a lock',
  async ([name, lines], { skip }) => {
    skip(spawnSync(name, ['--version']).error !== undefined, `${name} is not installed`);
    await using shell = await Terminal.open({ TERM: 'xterm' });
    for (const line of lines) await shell.run(line);

    shell.line(`holdfast ser${tab}--log-l${tab}wa${tab}`);
    await shell.shows('[serve --log-level warn]');
    shell.line(`holdfast members pol${tab}--vo${tab}au${tab}`);
    await shell.shows('[members policy --voters auto]');
    shell.line(`holdfast lock x -- whoam${tab}`);

    expect(await shell.shows('[lock x -- whoami]')).not.toContain('command not found');
  },
);
