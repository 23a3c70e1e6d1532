import type { SessionId } from '../../src/commands/index.ts';
import type { Runtime } from '../../src/node/index.ts';
import type { VirtualTime } from '../../src/testing/index.ts';
import { slackMs } from './call.ts';

/** Knows whose requests wait in a lane. The last of them still need a few round trips when the backlog is gone. */
export class BacklogWatch {
  readonly #hostOf: (session: SessionId) => string | undefined;
  readonly #backlogs = new Set<{ readonly host: string | undefined }>();

  constructor(hostOf: (session: SessionId) => string | undefined) {
    this.#hostOf = hostOf;
  }

  delays(host: string): boolean {
    return [...this.#backlogs].some((backlog) => backlog.host === host);
  }

  /** Wraps `submit` in place. */
  watch(runtime: Runtime, time: VirtualTime): void {
    const submit = runtime.submit.bind(runtime);
    runtime.submit = (request, sender) => {
      const before = runtime.backlog.requests;
      submit(request, sender);
      if (runtime.backlog.requests <= before) return;
      const backlog = { host: this.#hostOf(request.session) };
      this.#backlogs.add(backlog);
      const review = (): void => {
        if (runtime.backlog.requests > 0) time.at(slackMs, review);
        else time.at(slackMs, () => this.#backlogs.delete(backlog));
      };
      review();
    };
  }
}
