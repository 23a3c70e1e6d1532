// Names the skipped and the failed tests of test reports, then prints `N passed, N failed, N skipped`, and exits 0 only for a good run.
// Usage: node tally.mjs EXIT_CODE_OF_THE_CHECKS REPORT.json...
import { existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';

const [exitCode, ...reports] = process.argv.slice(2);
let passed = 0;
let failed = 0;
let skipped = 0;
/** Printed last, because a long log is often read only at its end. */
const failures = [];

const firstLines = (text = '') => text.split('\n').slice(0, 6).join('\n').slice(0, 1_000);

for (const report of reports) {
  const files = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : [];
  if (files.length === 0) {
    console.log(`failed: no test ran for ${report}`);
    failed += 1;
  }
  for (const file of files) {
    const failedBefore = failed;
    for (const test of file.assertionResults) {
      if (test.status === 'passed') passed += 1;
      else if (test.status === 'failed') {
        failures.push(
          `failed: ${relative('.', file.name)}: ${test.fullName}\n${firstLines(test.failureMessages?.[0])}`,
        );
        failed += 1;
      } else {
        console.log(`skipped: ${relative('.', file.name)}: ${test.fullName}`);
        skipped += 1;
      }
    }
    // A file that could not be loaded has no tests to count, and would otherwise look like one without failures.
    if (file.status === 'failed' && failed === failedBefore) {
      failures.push(`failed: ${relative('.', file.name)}\n${firstLines(file.message)}`);
      failed += 1;
    }
  }
}
// The checks may fail outside every test: a lint rule, a simulator, an unhandled rejection.
if (exitCode !== '0' && failed === 0) failed = 1;

for (const failure of failures) console.log(failure.trimEnd());
console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
// Some stages have no report.
process.exitCode = failed === 0 && (passed > 0 || reports.length === 0) ? 0 : 1;
