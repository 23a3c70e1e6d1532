import childProcess from 'node:child_process';
import { once } from 'node:events';
import fs, { closeSync, openSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { writeBackupFile } from '../../src/cli/admin/backup-file.ts';
import { foregroundStopSignals } from '../../src/cli/common/stop-signals.ts';
import { unguardedText } from '../../src/cli/run/supervised-command.ts';
import { serveSettings, typedNames } from '../../src/cli/serve/settings.ts';
import { startErrorText } from '../../src/cli/serve/start-error.ts';
import { Countdown, WatchdogClock } from '../../src/cli/watchdog/deadline.ts';
import { monotonicNow, type WatchdogReport } from '../../src/cli/watchdog/protocol.ts';
import { ForeignGroup } from '../../src/cli/watchdog/supervised-group.ts';
import { Watchdog } from '../../src/cli/watchdog/watchdog.ts';
import { treeKillLeadMs } from '../../src/cli/watchdog/windows-tree.ts';
import { imposeWindowsRules } from '../storage/windows-rules.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { Subprocess } from '../support/subprocess.ts';
import { isLinux } from '../systems.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Runs a command under a watchdog in this process, loses the lock, and returns the last report. */
function lastReportOf(command: string, ...args: readonly string[]): Promise<WatchdogReport | undefined> {
  const clock = new WatchdogClock();
  clock.observe(monotonicNow());
  const reports: WatchdogReport[] = [];
  return new Promise((resolve) => {
    const watchdog = new Watchdog(
      (report) => void reports.push(report),
      () => resolve(reports.at(-1)),
    );
    watchdog.take({
      kind: 'run',
      command,
      args,
      environment: process.env,
      graceMs: 0,
      deadline: clock.deadlineIn(() => 60_000),
    });
    watchdog.take({ kind: 'lost' });
  });
}

describe.runIf(isLinux)('by the rules of Windows', () => {
  it('a backup is written although no directory can be synced, and replaces one that is being read', async () => {
    using directory = temporaryDirectory();
    const path = join(directory.path, 'backup');
    using _rules = imposeWindowsRules(() => closeSync(reader));
    await writeBackupFile(path, ['first']);
    const reader = openSync(path, 'r');

    await writeBackupFile(path, ['second']);

    expect(readFileSync(path, 'utf8')).toBe('second\n');
  });

  it('a command is killed without a process group, even if taskkill fails', async () => {
    using _rules = imposeWindowsRules();
    const kill = vi.spyOn(process, 'kill');
    const run = vi.spyOn(childProcess, 'spawnSync');
    syncBuiltinESMExports();

    expect(await lastReportOf('sleep', '60')).toMatchObject({ signal: 'SIGKILL', cause: 'lost' });
    expect(run.mock.calls[0]?.slice(0, 2).flat().join(' ')).toMatch(/\\taskkill.exe \/F \/T \/PID \d+$/);
    expect(kill).not.toHaveBeenCalled();
  });

  it.for([
    { leftMs: 60_000, timeout: 2_000, cause: 'lost' },
    { leftMs: 900.5, timeout: 875, cause: 'deadline' },
    { leftMs: 25, timeout: 150, cause: 'deadline' },
    { leftMs: -5_000, timeout: 2_000, cause: 'deadline' },
  ])(
    'with $leftMs ms left, taskkill gets $timeout ms, and its failure is reported',
    async ({ leftMs, timeout, cause }) => {
      vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
      vi.spyOn(Countdown.prototype, 'msUntil').mockReturnValueOnce(60_000).mockReturnValue(leftMs);
      const run = vi.spyOn(childProcess, 'spawnSync');
      const write = vi.spyOn(fs, 'writeSync').mockReturnValue(0);
      syncBuiltinESMExports();

      expect(await lastReportOf('sleep', '60')).toMatchObject({ signal: 'SIGKILL', cause });
      expect(run.mock.calls.map((call) => call[2]?.timeout)).toEqual([timeout]);
      // The search for a missing program ends with EACCES if the PATH has a folder that this user cannot read.
      expect(write).toHaveBeenCalledWith(2, expect.stringMatching(/taskkill failed \((ENOENT|EACCES)\)/));
    },
  );

  it('taskkill starts earlier for a lock that is held longer', () => {
    expect([600, 1_500, 10_000].map(treeKillLeadMs)).toEqual([300, 500, 1_000]);
  });

  it('the message for a killed watchdog warns of surviving processes', () => {
    expect(unguardedText()).not.toContain('may still run');
    using _rules = imposeWindowsRules();
    expect(unguardedText()).toContain('may still run');
  });

  it('SIGBREAK is a stop signal', () => {
    expect(foregroundStopSignals()).toEqual(['SIGTERM', 'SIGINT', 'SIGHUP']);
    using _rules = imposeWindowsRules();
    expect(foregroundStopSignals()).toEqual(['SIGTERM', 'SIGINT', 'SIGBREAK', 'SIGHUP']);
  });

  it('a port that is denied is called reserved, and not too low', () => {
    using _rules = imposeWindowsRules();
    const cause = Object.assign(new Error('denied'), { code: 'EACCES', syscall: 'listen' });
    const error = Object.assign(new Error('listen: denied', { cause }), { code: 'CONNECTION' });

    expect(startErrorText(error, serveSettings({}, {}), typedNames({}, {}))).toContain('7400 is reserved');
  });
});

describe.runIf(isLinux)('by the rules of macOS', () => {
  /** A shell with job control, and its job. */
  async function startShell() {
    vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    // A busy machine must not make ps time out.
    const { execFileSync } = childProcess;
    vi.spyOn(childProcess, 'execFileSync').mockImplementation((file, args, options) =>
      execFileSync(file, args, { ...options, timeout: 0 }),
    );
    syncBuiltinESMExports();
    const script = 'set -m; (trap "" TERM; echo ready; exec sleep 60) & wait';
    const shell = new Subprocess(['-c', script], { program: 'bash', detached: true });
    const group = new ForeignGroup({ pid: shell.pid, job: '' });
    onTestFinished(() => group.signal('SIGKILL'));
    await shell.nextLine();
    return { shell, group };
  }

  /** The jobs 11 and 12 of an empty group, with 80 ms left. Searches and signals are only recorded. */
  function imitateJobs() {
    const system = { table: '11 10 S Mon\n12 10 S Mon\n', hangs: false, events: [] as string[] };
    vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    vi.spyOn(process, 'kill').mockImplementation((pid, signal) => {
      if (pid < 0) throw Object.assign(new Error('no group'), { code: 'ESRCH' });
      system.events.push(`${signal} ${pid}`);
      return true;
    });
    vi.spyOn(childProcess, 'execFileSync').mockImplementation((_file, _args, options) => {
      system.events.push(`ps ${options?.timeout}`);
      if (system.hangs) throw Object.assign(new Error('too slow'), { code: 'ETIMEDOUT' });
      return system.table;
    });
    syncBuiltinESMExports();
    return { system, group: new ForeignGroup({ pid: 10, job: '' }, () => 80) };
  }

  it('asking jobs to end takes one search, within the time left', () => {
    const { system, group } = imitateJobs();
    group.signal('SIGTERM');
    group.signal('SIGCONT');
    expect(system.events).toEqual(['ps 80', 'SIGTERM 11', 'SIGTERM 12', 'SIGCONT 11', 'SIGCONT 12']);
  });

  it('known jobs are stopped before the last search, and a process with a reused id is continued', () => {
    const { system, group } = imitateJobs();
    group.signal('SIGTERM');
    Object.assign(system, { table: '11 1 T Mon\n12 1 T Tue\n', events: [] });
    group.signal('SIGKILL');
    expect(system.events).toEqual(['SIGSTOP 11', 'SIGSTOP 12', 'ps 10000', 'SIGKILL 11', 'SIGCONT 12']);
  });

  it('if the first search times out, the shell gets no SIGTERM, so that the last one still finds its jobs', () => {
    const { system, group } = imitateJobs();
    system.hangs = true;
    group.signal('SIGTERM');
    expect(process.kill).not.toHaveBeenCalled();

    system.hangs = false;
    group.signal('SIGKILL');
    expect(system.events).toEqual(['ps 80', 'ps 10000', 'SIGKILL 11', 'SIGKILL 12']);
  });

  it('a SIGTERM that was withheld is sent once, after the first search that succeeds', () => {
    const { system, group } = imitateJobs();
    system.hangs = true;
    group.signal('SIGTERM');
    system.hangs = false;

    group.retryTerm();
    group.retryTerm();

    expect(system.events).toEqual(['ps 80', 'ps 80', 'SIGTERM 11', 'SIGTERM 12']);
  });

  it('if ps hangs, old ids get no signal, and the command counts as alive', () => {
    const { system, group } = imitateJobs();
    group.signal('SIGINT');
    const later = performance.now() + 60_000;
    vi.spyOn(performance, 'now').mockReturnValue(later);
    Object.assign(system, { hangs: true, events: [] });
    expect(group.isAlive).toBe(true);
    group.signal('SIGKILL');
    expect(system.events).toEqual(['ps 80', 'ps 10000']);
  });

  it('a job is killed although its shell has ended at SIGTERM', async () => {
    const { shell, group } = await startShell();
    const outputClosed = shell.end();
    group.signal('SIGTERM');
    await once(shell.child, 'exit');
    expect(group.isAlive).toBe(true);

    group.signal('SIGKILL');

    await outputClosed;
  });

  it('a command and its known jobs are killed although ps fails', async () => {
    const { shell, group } = await startShell();
    group.signal('SIGWINCH');
    vi.spyOn(childProcess, 'execFileSync').mockImplementation(() => {
      throw new Error('spawn ps EAGAIN');
    });
    syncBuiltinESMExports();

    group.signal('SIGKILL');

    expect(await shell.end()).toBe('SIGKILL');
  });
});

it.runIf(isLinux)('an error that spawn throws is reported like one that it emits', async () => {
  expect(await lastReportOf(join(process.execPath, 'below'))).toMatchObject({ kind: 'failed', code: 'ENOTDIR' });
});
