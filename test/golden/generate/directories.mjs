// Starts nodes, tells the story, kills them, keeps their directories; starts them again, stops them, keeps them again.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from './client.mjs';
import { readDirectory } from './log.mjs';
import { release, root, target, version } from './release.mjs';

const { Holdfast, resetDataDir } = release.api;

export async function keepDirectories({ name, addresses, limits, options, replaces, backup, tell }) {
  const ids = Object.keys(addresses);
  const folder = mkdtempSync(join(tmpdir(), 'golden-'));
  const optionsOf = (id, place = folder) => {
    const listen = addresses[id];
    const shared = { nodeId: id, dataDir: join(place, id), listen, limits, electionTimeout: 3_000 };
    if (options !== undefined) return { ...shared, ...options };
    return ids.length === 1 ? shared : { ...shared, members: addresses };
  };
  const start = async (id) => {
    const script = fileURLToPath(new URL('node.mjs', import.meta.url));
    const settings = JSON.stringify(optionsOf(id));
    const node = spawn(process.execPath, [script, version, root, settings], { stdio: ['ignore', 'pipe', 'inherit'] });
    await once(node.stdout, 'data');
    return node;
  };
  const stop = async (node, signal) => {
    const ended = once(node, 'exit');
    node.kill(signal);
    await ended;
  };

  let nodes = await Promise.all(ids.map(start));
  const client = await Client.to(addresses[ids[0]]);
  await tell(client, addresses);
  if (replaces !== undefined) nodes[ids.indexOf(replaces)] = await replaced(replaces, nodes[ids.indexOf(replaces)]);
  await Promise.all(nodes.map((node) => stop(node, 'SIGKILL')));
  client.close();
  await keep('killed');
  nodes = await Promise.all(ids.map(start));
  for (const node of nodes) await stop(node, 'SIGTERM');
  await keep('stopped');
  rmSync(folder, { recursive: true });

  async function replaced(id, node) {
    await stop(node, 'SIGKILL');
    await resetDataDir(join(folder, id));
    rmSync(join(folder, id), { recursive: true });
    const starting = start(id);
    const operator = await Holdfast.connect({ endpoints: [addresses[ids[0]]] });
    for (;;) {
      try {
        await operator.replace(id);
        break;
      } catch (error) {
        console.log(`replace: ${error.message}`);
        await new Promise((resolve) => setTimeout(resolve, 500));
      }
    }
    await operator.close();
    return await starting;
  }

  async function keep(how) {
    const kept = `${name}-${how}`;
    execFileSync('tar', ['-czf', join(target, `${kept}.tar.gz`), '-C', folder, ...ids]);
    const copies = mkdtempSync(join(tmpdir(), 'golden-copy-'));
    const state = {};
    for (const id of ids) {
      cpSync(join(folder, id), join(copies, id), { recursive: true });
      state[id] = (await readDirectory(join(copies, id), id)).state;
      rmSync(join(copies, id), { recursive: true });
      cpSync(join(folder, id), join(copies, id), { recursive: true });
    }
    // A copy has no valid time mark, so this reads the original.
    const timeMark = await release.timeMarkOf?.(join(folder, ids[0]), state[ids[0]].incarnation);
    const opened = await Promise.all(ids.map((id) => Holdfast.open(optionsOf(id, copies))));
    const said = { addresses, limits, options, state, timeMark, answers: await answersOf(opened[0]) };
    if (backup !== undefined && how === 'stopped') await writeFile(join(target, backup), withLineEnds(opened[0].backup()));
    for (const node of opened) await node.close();
    writeFileSync(join(target, `${kept}.json`), `${JSON.stringify(said, null, 1)}\n`);
    rmSync(copies, { recursive: true });
    console.log(kept, state);
  }
}

/** What the release answers after it has opened the directories. */
async function answersOf(node) {
  const { locks } = await node.list();
  const inspections = {};
  for (const { name } of locks) inspections[name] = withoutIndex(await node.inspect(name));
  const { sessions } = await node.sessions();
  return { locks, inspections, sessions, register: await node.createRegister('kept').get() };
}

async function* withLineEnds(lines) {
  for await (const line of lines) yield `${line.trimEnd()}\n`;
}

const withoutIndex = ({ appliedIndex, ...rest }) => rest;
