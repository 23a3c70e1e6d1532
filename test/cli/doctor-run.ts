import { vi } from 'vitest';
import type { ClientFlags } from '../../src/cli/common/connect.ts';
import { runDoctor } from '../../src/cli/inspect/doctor.ts';

interface Printed {
  readonly code: number;
  readonly out: string;
  readonly errors: string;
}

export interface PrintedFinding {
  readonly check: string;
  readonly severity: string;
  readonly nodeId: string | null;
  readonly message: string;
  readonly remedy: string;
}

export interface Verdict {
  readonly code: number;
  readonly findings: readonly PrintedFinding[];
  /** Such as `warning disk a`, sorted. It leaves out `event-loop`, which a busy machine can cause at any node. */
  readonly short: readonly string[];
}

/** The time limit is generous, because a busy machine must not look like a node that hangs. */
export const flagsFor = (endpoints: readonly string[], more: Partial<ClientFlags> = {}): ClientFlags => ({
  endpoints: endpoints.join(),
  connectTimeout: 15_000,
  ...more,
});

/** Runs a command in this process. */
export async function printedBy(command: () => Promise<number>): Promise<Printed> {
  const spies = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true));
  try {
    const code = await command();
    const [out = '', errors = ''] = spies.map(({ mock }) => mock.calls.map(([text]) => text).join(''));
    return { code, out, errors };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

/** What `holdfast doctor --json` says. */
export async function doctor(endpoints: readonly string[], more: Partial<ClientFlags> = {}): Promise<Verdict> {
  const { code, out } = await printedBy(() => runDoctor({ ...flagsFor(endpoints, more), json: true }));
  const { findings }: Pick<Verdict, 'findings'> = JSON.parse(out);
  const short = findings
    .filter(({ check }) => check !== 'event-loop')
    .map(({ severity, check, nodeId }) => `${severity} ${check} ${nodeId ?? ''}`.trim());
  return { code, findings, short: short.toSorted() };
}
