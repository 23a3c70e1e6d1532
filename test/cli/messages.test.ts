import { expect, it } from 'vitest';
import { CommandFailure, inPlainWords, messageFor } from '../../src/cli/output/exit-codes.ts';

it.each([
  ["auth: no.json: ENOENT: no such file or directory, open 'no.json'", 'auth: no.json does not exist'],
  [
    "tls: EACCES: permission denied, open 'a b/tls.key'",
    'tls: a b/tls.key cannot be opened: this user has no permission',
  ],
  ["journal: EIO: i/o error, write '/x'", "journal: EIO: i/o error, write '/x'"],
  ['certs: EISDIR: illegal operation on a directory, read', 'certs: it is a directory, not a file'],
  ['spawn ./a b ENOENT', 'the program "./a b" was not found'],
  ['spawn ./job.sh EACCES', 'the program "./job.sh" cannot be executed: check its permissions'],
])('a message says in plain words what is wrong with a file: %s', (text, shown) => {
  expect(messageFor(new CommandFailure(64, text))).toBe(shown);
});

it('advice to encrypt names the flag, not the option of the library', () => {
  expect(messageFor(new CommandFailure(77, 'only encrypted connections: set the option tls'))).toBe(
    'only encrypted connections: use --tls-dir',
  );
});

it('a cause that the message has already is not repeated, even if it was reworded', () => {
  const cause = new Error('only encrypted connections: set the option tls');

  expect(messageFor(new CommandFailure(69, `${inPlainWords(cause.message)}; try again`, { cause }))).toBe(
    'only encrypted connections: use --tls-dir; try again',
  );
});
