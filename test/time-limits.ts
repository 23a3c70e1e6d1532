import { expect, vi } from 'vitest';

/** Runs before each test file. End-to-end tests start processes, which can take long on a busy machine. */
const isEndToEnd = /[\\/]test[\\/]e2e[\\/]/.test(expect.getState().testPath ?? '');

if (isEndToEnd) vi.setConfig({ testTimeout: 180_000, hookTimeout: 60_000 });
