import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { configFileOf, serveSettings, typedNames } from '../../../src/cli/serve/settings.ts';
import { temporaryDirectory } from '../../support/directory.ts';

const folder = temporaryDirectory({ removedBy: afterAll }).path;

const path = join(folder, 'holdfast.json');

const settingsOf = (content: string | Uint8Array) => {
  writeFileSync(path, content);
  return serveSettings({ config: path }, {});
};

const plain = '{\n  "nodeId": "a",\n  "dataDir": "köln-1/日本",\n  "sessionTtl": "30s"\n}\n';

const notUtf8 = /expected text in UTF-8, got .*another encoding.*; save the file as UTF-8$/;

describe('a configuration file', () => {
  it.each([
    ['in UTF-8', Buffer.from(plain)],
    ['in UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${plain}`)],
    ['with the line ends of Windows', Buffer.from(plain.replaceAll('\n', '\r\n'))],
    ['with comments', Buffer.from(plain.replace('{', '// of the first node\n{ /* its name */'))],
    ['with a comma after the last setting', Buffer.from(plain.replace('"30s"', '"30s",'))],
  ])('means the same %s', (_name, content) => {
    expect(settingsOf(content)).toMatchObject({ nodeId: 'a', dataDir: 'köln-1/日本', sessionTtl: 30_000 });
  });

  it.each([
    ['in a legacy code page', Buffer.from(plain.replace('日本', ''), 'latin1'), notUtf8],
    ['in UTF-8 that is cut short', Buffer.from(plain).subarray(0, 46), notUtf8],
    ['in UTF-16, as PowerShell writes it', Buffer.from(`\uFEFF${plain}`, 'utf16le'), notUtf8],
    ['in UTF-16 without a mark', Buffer.from('{ "nodeId": "a" }', 'utf16le'), notUtf8],
    ['in UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0]), notUtf8],
    [
      'without a comma',
      '{\n  "nodeId": "a"\n  "insecure": true }',
      'line 3, column 3: expected a comma before the next',
    ],
    [
      'without a colon',
      '{ "nodeId" "a" }',
      'line 1, column 12: expected a colon between name and value, got text in quotes',
    ],
    ['with curly quotes', '{ “nodeId”: "a" }', 'line 1, column 3: expected a name or a value, text in straight double'],
    ['with a secret in it', '{ "auth": s3cr3t }', /got a word that begins with "s"$/],
    ['with the path of a Windows folder', '{ "dataDir": "C:\\data" }', 'expected a backslash written twice'],
    [
      'with an unknown setting',
      '{\n  "nodeid": "a" }',
      'line 2, column 13: unknown setting "nodeid"; known are nodeId',
    ],
    ['with a wrong value', '{\n  "sessionTtl": "soon" }', 'line 2, column 17: sessionTtl: expected a duration'],
    ['that ends early', '{ "nodeId": "a"', 'line 1, column 16: expected a closing brace, got the end of the file'],
    ['that is empty', '', 'line 1, column 1: expected a value, got the end of the file'],
  ])('is refused with the location and the reason %s', (_name, content, message) => {
    expect(() => settingsOf(content)).toThrow(message);
  });

  it('is read only once, so it can be a pipe', () => {
    const flags = { config: path };
    writeFileSync(path, plain);
    const file = configFileOf(flags, {});
    rmSync(path);

    expect(serveSettings(flags, {}, file).sessionTtl).toBe(30_000);
    expect(typedNames(flags, {}, file)('sessionTtl')).toContain('line 4');
  });

  it('cannot hide a setting under __proto__', () => {
    expect(() => settingsOf('{ "__proto__": { "nodeId": "b" } }')).toThrow('unknown setting "__proto__"');
  });
});
