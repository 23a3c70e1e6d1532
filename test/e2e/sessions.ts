import { writeFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { type Block, blocksOf, document } from '../docs/markdown.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { isFree } from '../support/ports.ts';
import { until } from '../support/waiting.ts';
import { prompt, Terminal } from './terminal.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** While it records, output of a program that goes on counts as complete when nothing follows for this time. */
const quietMs = 5_000;

/** What a document shows on a terminal, and what the product has shown. */
export interface Shown {
  readonly line: number;
  readonly documented: string;
  readonly shown: string;
}

/**
 * Types the commands of a document into real terminals, in the order in which they appear. The lead of a block says
 * what it is:
 *
 * - `<!-- file NAME -->`: the content of a file.
 * - `<!-- terminals a b c -->`: each line is typed in a terminal of its own.
 * - `<!-- terminal a -->`: lines with `$ ` are typed, and the others are what this terminal shows then.
 *
 * With `isRecording`, the output is written into the document.
 */
export async function play(path: string, isRecording: boolean): Promise<readonly Shown[]> {
  const { path: folder, remove } = temporaryDirectory();
  await mkdir(join(folder, 'node_modules/.bin'), { recursive: true });
  const command = `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'dist/src/cli/main.js')}" "$@"\n`;
  await writeFile(join(folder, 'node_modules/.bin/holdfast'), command, { mode: 0o755 });
  await symlink(root, join(folder, 'node_modules', 'holdfast'), 'dir');
  const stage = new Stage(folder, await freeBase(), isRecording);
  const results: Shown[] = [];
  try {
    for (const block of blocksOf(document(path))) {
      const [, kind, names = ''] = /^<!-- (file|terminals?) (.+) -->$/.exec(block.lead) ?? [];
      if (kind === 'file') await writeFile(join(folder, names), stage.moved(block.code));
      if (kind === 'terminals') await stage.typeInEach(names.split(' '), block);
      if (kind === 'terminal') results.push({ line: block.line, ...(await stage.perform(names, block)) });
    }
  } finally {
    await stage.close();
    remove();
  }
  if (isRecording) record(path, results);
  return results;
}

/** A row of `holdfast status`, up to the number in its column LEVEL. */
const beforeFeatureLevel = /^\S+ +\S+ +(?:leader|follower) +\d+ +\S+ +\d+ +\d+ +(?=\d)/gm;

/**
 * Replaces what differs from run to run: times, tokens, other figures, processes, and which node leads. The feature level
 * does not differ, so it gets a prefix that keeps it.
 */
export const comparable = (text: string): string =>
  text
    .replace(beforeFeatureLevel, '$&level:')
    .replace(/holdfast@[^\s:]+:\d+/g, 'LABEL')
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d|\b\d\d:\d\d:\d\d\b|\d+ (s|min) ago/g, 'TIME')
    .replace(/(?<![\w.:]|position )\d+(?![\w.:])/g, 'N')
    .replace(/\b(leader|follower)\b/g, 'ROLE')
    .replace(/(?<=\s|^)[abc](?=[\s,]|$)/gm, 'ID')
    .replace(/[ \t]+/g, ' ')
    .replace(/ $/gm, '');

class Stage {
  readonly #folder: string;
  readonly #base: number;
  readonly #isRecording: boolean;
  readonly #terminals: Map<string, { readonly shell: Terminal; seen: number }> = new Map();

  constructor(folder: string, base: number, isRecording: boolean) {
    this.#folder = folder;
    this.#base = base;
    this.#isRecording = isRecording;
  }

  /** The documented addresses, moved to ports that are free here, and as long as those. */
  moved(text: string): string {
    return text.replace(/(?<=127\.0\.0\.1:)([78])4(\d\d)\b/g, (_, thousand: string, last: string) =>
      String(this.#base + (Number(thousand) - 7) * 1_000 + Number(last)),
    );
  }

  #movedBack(text: string): string {
    return text.replace(/(?<=127\.0\.0\.1:)\d{4}\b/g, (port) => String(7_400 + Number(port) - this.#base));
  }

  async typeInEach(names: readonly string[], { code }: Block): Promise<void> {
    const lines = code.trim().split('\n');
    for (const [at, name] of names.entries()) await this.#type(name, lines[at] ?? '');
  }

  /** Types the commands of a block, and waits for what the document shows, or for the prompt. */
  async perform(name: string, { code }: Block): Promise<{ readonly documented: string; readonly shown: string }> {
    const parts = code.trimEnd().split(/^(?=\$ )/m);
    const shown: string[] = [];
    for (const [at, part] of parts.entries()) {
      const [, command, documented = ''] = /^(?:\$ (.*)\n?)?([\s\S]*)$/.exec(part) ?? [];
      if (command !== undefined) await this.#type(name, command);
      const output = await this.#output(name, documented.trimEnd(), { isLast: at === parts.length - 1 });
      shown.push([...(command === undefined ? [] : [`$ ${command}`]), ...(output === '' ? [] : [output])].join('\n'));
    }
    return { documented: code.trimEnd(), shown: shown.join('\n') };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#terminals.values()].map(({ shell }) => shell[Symbol.asyncDispose]()));
  }

  async #type(name: string, line: string): Promise<void> {
    const terminal = this.#terminals.get(name) ?? (await this.#open(name));
    terminal.seen = terminal.shell.text.length;
    terminal.shell.line(this.moved(line));
  }

  async #open(name: string): Promise<{ readonly shell: Terminal; seen: number }> {
    const address = `127.0.0.1:${this.#base}`;
    const shell = await Terminal.open({ HOLDFAST_LISTEN: address, HOLDFAST_ENDPOINTS: address });
    await shell.run(`cd ${this.#folder}; node() { "$NODE" "$@"; }`);
    const terminal = { shell, seen: 0 };
    this.#terminals.set(name, terminal);
    return terminal;
  }

  /**
   * What the terminal has shown since the last command. The last command of a block may go on: of its output, as many
   * lines count as are documented.
   */
  async #output(name: string, documented: string, { isLast }: { readonly isLast: boolean }): Promise<string> {
    const terminal = this.#terminals.get(name);
    if (terminal === undefined) throw new Error(`nothing was typed in the terminal ${name}`);
    const count = documented === '' ? 0 : documented.split('\n').length;
    const read = (): { readonly text: string; readonly isOver: boolean } => {
      const raw = stripVTControlCharacters(terminal.shell.text.slice(terminal.seen)).replaceAll('\r', '');
      const [text = '', rest] = raw.split(prompt);
      return { text: this.#movedBack(text).trimEnd(), isOver: rest !== undefined };
    };
    let last = { text: '', at: performance.now() };
    return await until(`line ${documented} in the terminal ${name}`, () => {
      const { text, isOver } = read();
      if (isOver || !isLast) return isOver && { text };
      if (text !== last.text) last = { text, at: performance.now() };
      const isQuiet = performance.now() - last.at > quietMs;
      const lines = text.split('\n');
      const first = lines.slice(0, count).join('\n');
      // A program that never rests is recorded to the same length as before.
      if (this.#isRecording && count > 0 && lines.length >= 2 * count) return { text: first };
      if (this.#isRecording) return isQuiet && { text };
      return comparable(first) === comparable(documented) && { text: first };
    }).then(
      ({ text }) => text,
      () => read().text,
    );
  }
}

/** A port such that the documented ones, less 7,400, are free above it. It has four digits, too. */
async function freeBase(): Promise<number> {
  for (;;) {
    const base = 1_100 + 100 * Math.floor(Math.random() * 70);
    const needed = [0, 11, 12, 13, 1_000].map((offset) => isFree(base + offset));
    if ((await Promise.all(needed)).every(Boolean)) return base;
  }
}

function record(path: string, results: readonly Shown[]): void {
  const host = hostname();
  // No name of a real machine, and as long as that one, so that columns stay aligned.
  const name = host.length < 4 ? 'w12'.slice(0, host.length) : 'web'.padEnd(host.length, '1');
  let { text } = document(path);
  for (const { documented, shown } of results) {
    text = text.replace(`\`\`\`console\n${documented}\n\`\`\``, () => `\`\`\`console\n${shown}\n\`\`\``);
  }
  writeFileSync(join(root, path), text.replaceAll(`@${host}:`, `@${name}:`));
}
