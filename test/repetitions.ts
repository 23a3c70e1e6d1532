/**
 * Whether to run the repetitions that CI leaves out, such as further combinations of mode and thread. `npm run search` runs
 * them for each test file that imports this.
 */
export const withRepetitions: boolean = process.env['HOLDFAST_TEST_REPETITIONS'] === 'all';
