import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** Each name contains the process id of its harness, so that namespaces of ended harnesses can be found. */
const nameOf = (pid: number, what: string): string => `holdfast-${pid}-${what}`;

const ownerIn = (name: string): number | undefined => {
  const pid = /^holdfast-(\d+)-/.exec(name)?.[1];
  return pid === undefined ? undefined : Number(pid);
};

/** The namespaces of this process. */
const existing = new Set<string>();

/** Removes all namespaces of this process synchronously. */
export function removeAll(): void {
  for (const name of existing) {
    try {
      execFileSync('ip', ['netns', 'delete', name], { stdio: 'ignore' });
    } catch {
      // It was not created, or is already removed. The next run removes what remains.
    }
  }
  existing.clear();
}
process.on('exit', removeAll);

/** A network namespace. It is removed when the harness exits. */
export class Namespace {
  readonly name: string;

  private constructor(name: string) {
    this.name = name;
  }

  static async create(what: string): Promise<Namespace> {
    const name = nameOf(process.pid, what);
    existing.add(name);
    await execute('ip', ['netns', 'add', name]);
    const namespace = new Namespace(name);
    await namespace.ip('link set dev lo up');
    return namespace;
  }

  /** The command line before a program that must run in the namespace. */
  get commandPrefix(): readonly string[] {
    return ['ip', 'netns', 'exec', this.name];
  }

  /** Runs `ip` in the namespace. */
  async ip(words: string): Promise<void> {
    await execute('ip', ['-n', this.name, ...words.split(' ')]);
  }

  /** Passes these lines to nft in the namespace. All or none of them are applied. */
  async rule(lines: string): Promise<void> {
    const child = spawn('ip', ['netns', 'exec', this.name, 'nft', '-f', '-'], { stdio: ['pipe', 'ignore', 'pipe'] });
    const stderr = text(child.stderr);
    const closed = once(child, 'close');
    child.stdin.on('error', () => undefined);
    child.stdin.end(lines);
    await closed;
    if (child.exitCode !== 0) throw new Error(`nft refused rules in ${this.name}: ${await stderr}`);
  }

  /** Returns the output of nft in the namespace. */
  async list(words: readonly string[]): Promise<string> {
    const { stdout } = await execute('ip', ['netns', 'exec', this.name, 'nft', ...words]);
    return stdout;
  }

  async remove(): Promise<void> {
    await execute('ip', ['netns', 'delete', this.name]);
    existing.delete(this.name);
  }
}

/** Removes the namespaces of harnesses that have ended without removing them. */
export async function removeAbandoned(): Promise<void> {
  for (const name of (await namespaceNames()).filter(isAbandoned)) {
    try {
      await execute('ip', ['netns', 'delete', name]);
    } catch (error) {
      // Another harness may have removed it at the same time.
      if ((await namespaceNames()).includes(name)) throw error;
    }
  }
}

function isAbandoned(name: string): boolean {
  const owner = ownerIn(name);
  if (owner === undefined) return false;
  return owner === process.pid ? !existing.has(name) : !existsSync(`/proc/${owner}`);
}

async function namespaceNames(): Promise<readonly string[]> {
  const { stdout } = await execute('ip', ['netns', 'list']);
  return stdout.split('\n').flatMap((line) => line.split(' ')[0] || []);
}
