import { expect, it } from 'vitest';
import { freshName, outcomeOf, type Pair } from '../pair.ts';
import { waiting } from './conformance-elections.ts';

/** A promise that the test resolves. */
const gate = (): { readonly opened: Promise<void>; readonly open: () => void } => {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open: () => open() };
};

/** Repeated campaigns. */
export const leading = (pair: () => Pair): void => {
  it('resigns only after its work has ended, and no other candidate is elected before', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const stop = new AbortController();
    const [begun, mayEnd] = [gate(), gate()];
    const events: string[] = [];
    const run = subject.createElection(name).run({
      value: 'v',
      signal: stop.signal,
      lead: async (leadership, signal) => {
        events.push(`leads ${leadership.value}`);
        signal.addEventListener('abort', () => events.push(`is to stop for ${signal.reason}`));
        begun.open();
        await mayEnd.opened;
        events.push('has ended');
      },
    });
    await begun.opened;
    const next = other.createElection(name).campaign('w');
    await waiting(other, name, 1);

    stop.abort('the night');
    const meanwhile = await other.createElection(name).leader();
    mayEnd.open();
    await run;
    const successor = await next;

    expect(meanwhile.value).toBe('v');
    expect(events).toEqual(['leads v', 'is to stop for the night', 'has ended']);
    await successor.resign();
  });

  it('campaigns again when its work has ended, behind the waiting candidates', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const stop = new AbortController();
    const tokens: number[] = [];
    const run = subject.createElection(name).run({
      retryDelay: 1,
      signal: stop.signal,
      lead: ({ fencingToken }) => {
        tokens.push(fencingToken);
      },
    });
    await expect.poll(() => tokens.length).toBeGreaterThan(0);
    const between = await other.createElection(name).campaign('between');
    await waiting(other, name, 1);
    const before = tokens.length;

    await between.resign();
    await expect.poll(() => tokens.length).toBeGreaterThan(before);
    stop.abort();
    await run;

    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
    expect(tokens.filter((token) => token > between.fencingToken).length).toBe(tokens.length - before);
    // If a cancelled campaign was won, the term ends later in the background.
    await expect.poll(async () => (await other.createElection(name).leader()).leader).toBeNull();
  });

  it('resigns when its work fails, reports the error, and campaigns again', async () => {
    const { subject, other } = pair();
    const name = freshName();
    const stop = new AbortController();
    const reported: unknown[] = [];
    const seen: unknown[] = [];
    let terms = 0;
    const run = subject.createElection(name).run({
      retryDelay: 5,
      signal: stop.signal,
      onError: async (error) => {
        reported.push(error);
      },
      lead: async () => {
        terms += 1;
        if (terms < 3) throw new Error(`term ${terms}`);
        seen.push((await other.createElection(name).leader()).token);
        stop.abort();
      },
    });
    await run;

    expect(reported).toMatchObject([{ message: 'term 1' }, { message: 'term 2' }]);
    expect([terms, seen.length]).toEqual([3, 1]);
  });

  it('resigns, and then rejects with the error that its onError throws', async () => {
    const { subject } = pair();
    const name = freshName();
    const fatal = new Error('fatal');
    const run = subject.createElection(name).run({
      onError: (error) => {
        throw error;
      },
      lead: () => Promise.reject(fatal),
    });

    expect(await outcomeOf(run)).toBe(fatal);
    expect((await subject.createElection(name).leader()).leader).toBeNull();
  });

  it('ends after one term if it is set not to repeat, successfully or with the error', async () => {
    const { subject } = pair();
    const election = subject.createElection(freshName());
    const error = new Error('mine');

    const well = await outcomeOf(election.run({ again: false, lead: () => 5 }));
    const badly = await outcomeOf(election.run({ again: false, lead: () => Promise.reject(error) }));

    expect(well).toBeUndefined();
    expect(badly).toBe(error);
    expect((await election.leader()).leader).toBeNull();
  });

  it('does not report an error that was caused by stopping it', async () => {
    const { subject } = pair();
    const stop = new AbortController();
    const reported: unknown[] = [];
    const begun = gate();
    const run = subject.createElection(freshName()).run({
      signal: stop.signal,
      onError: (error) => reported.push(error),
      lead: (_, signal) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason));
          begun.open();
        }),
    });
    await begun.opened;

    stop.abort(new Error('enough'));
    await run;

    expect(reported).toEqual([]);
  });

  it('cancels its campaign when it is stopped, and sends no request if it was stopped before', async () => {
    const { subject, other } = pair();
    const name = freshName();
    await using _leader = await other.createElection(name).campaign('x');
    const stop = new AbortController();
    let terms = 0;
    const lead = (): void => {
      terms += 1;
    };
    const run = subject.createElection(name).run({ signal: stop.signal, lead });
    await waiting(other, name, 1);

    stop.abort();
    await run;
    await subject.createElection(name).run({ signal: stop.signal, lead });

    expect(terms).toBe(0);
    await waiting(other, name, 0);
  });
};
