/** Which tests to run, and how. */
export interface RunRequest {
  /** Files or folders. */
  readonly paths: readonly string[];
  /** Only the tests whose full name matches this regular expression. */
  readonly only: string | undefined;
  readonly env: Readonly<Record<string, string>>;
  /** The sources that have changed since the last run. */
  readonly changed: readonly string[];
}

/** A test by its file, relative to the root, and its full name. */
export interface TestName {
  readonly path: string;
  readonly name: string;
}

export interface FailedTest extends TestName {
  /** The first line of its error. */
  readonly message: string;
}

/** The result of a run, which stops at the first test that fails. */
export interface TestRun {
  readonly passed: readonly TestName[];
  readonly failed: FailedTest | undefined;
  /** Files that could not be loaded, so that none of their tests ran. */
  readonly broken: readonly string[];
}
