import { afterAll } from 'vitest';
import { killAllSubprocesses } from './support/subprocess.ts';

// A test that times out never leaves its `await using` block, and Vitest ends a worker without an `exit` event.
// This hook runs after those of the test file, so the tests of one file can share a process. Two files cannot.
afterAll(killAllSubprocesses);
