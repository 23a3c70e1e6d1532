import { expect, it } from 'vitest';
import { withoutLeader } from '../../src/cli/common/cluster-outage.ts';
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
  expect(messageFor(new CommandFailure(77, 'this node accepts only encrypted connections: set the option tls'))).toBe(
    'this node accepts only encrypted connections: use --tls-dir',
  );
});

it('a cause that the message has already is not repeated, even if it was reworded', () => {
  const cause = new Error('this node accepts only encrypted connections: set the option tls');

  expect(messageFor(new CommandFailure(69, `${inPlainWords(cause.message)}; try again`, { cause }))).toBe(
    'this node accepts only encrypted connections: use --tls-dir; try again',
  );
});

it.each(['k', 'E'])('a message with a word of a million times %s stays as it is', (letter) => {
  const text = letter.repeat(1e6);

  expect(inPlainWords(text) === text).toBe(true);
});

it('without a leader, no command is advised that needs one', () => {
  const text = withoutLeader(
    'not connected (b: this node waits to be admitted: run "holdfast replace b"; a: no leader)',
  );

  expect(text.match(/"holdfast [^"]*"/g)).toEqual(['"holdfast status"']);
  expect(text).toContain('waits to be admitted; a: no leader');
});
