import assert from 'node:assert/strict';
import { answerCommands, endWithParent } from '../processes/answer-commands.ts';
import { dieTogether } from '../processes/children.ts';
import { flightRows, listRows, ownerRows, timeoutRows } from './calls.ts';
import { mariadbRows, postgresqlRows } from './fences.ts';
import type { PartAnswers, PartCommands, PartName, PartSettings } from './messages.ts';
import type { OpenRows, Row } from './row.ts';
import { sessionRows } from './sessions.ts';

// One process with the nodes and callers of one part, which times the rows that the benchmark asks for.

const settings: PartSettings = JSON.parse(process.argv[2] ?? '{}');

const openers: Readonly<Record<PartName, OpenRows>> = {
  flight: flightRows,
  timeout: timeoutRows,
  list: listRows,
  owners: ownerRows,
  sessions: sessionRows,
  postgresql: postgresqlRows,
  mariadb: mariadbRows,
};

endWithParent();
dieTogether(() => undefined);

const cleanUp = new AsyncDisposableStack();
let rows: readonly Row[] = [];

answerCommands<PartCommands, PartAnswers>({
  open: async () => {
    rows = await openers[settings.part](settings, cleanUp);
    return { rows: rows.map(({ name, sides }) => ({ name, sides })) };
  },
  time: async ({ row, side }) => {
    assert.ok(rows[row]);
    return { us: await rows[row].time(side) };
  },
  close: async () => {
    await cleanUp.disposeAsync();
    return {};
  },
});
