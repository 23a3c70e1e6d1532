import { expect } from 'vitest';

/** How a command ends that has changed the members without a warning. On a busy machine, it says whom it waits for. */
export const changedMembers: object = { code: 0, stderr: expect.stringMatching(/^(holdfast: waiting for .*\n?)*$/) };
