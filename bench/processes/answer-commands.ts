import { nowMs } from '../clock.ts';
import type { Reply } from './command-process.ts';

// The child's end of a `CommandProcess`.

export type Handlers<Commands, Answers extends Record<keyof Commands, unknown>> = {
  readonly [K in keyof Commands]: (command: Commands[K]) => Promise<Answers[K]>;
};

interface Message<Commands, K extends keyof Commands> {
  readonly id: number;
  readonly kind: K;
  readonly command: Commands[K];
}

const exit = (): never => process.exit(1);

/** A benchmark that is killed must not leave its children behind. Call this before anything that can take long. */
export function endWithParent(): void {
  process.once('disconnect', exit);
}

/** Reports that this process is ready, and answers commands. After `last`, the process is left to end by itself. */
export function answerCommands<Commands, Answers extends Record<keyof Commands, unknown>>(
  handlers: Handlers<Commands, Answers>,
  last?: keyof Commands,
): void {
  const answer = async <K extends keyof Commands>({ id, kind, command }: Message<Commands, K>): Promise<void> => {
    tell({ kind: 'answer', id, answer: await handlers[kind](command) });
    if (kind !== last) return;
    process.off('disconnect', exit);
    process.disconnect?.();
  };
  process.on('message', (message: Message<Commands, keyof Commands>) => {
    answer(message).catch((error: unknown) => {
      tell({ kind: 'failed', id: message.id, text: (error instanceof Error && error.stack) || String(error) });
    });
  });
  tell({ kind: 'ready', atMs: nowMs() });
}

function tell(reply: Reply): void {
  if (process.connected) process.send?.(reply);
}
