import { clearScreenDown, moveCursor } from 'node:readline';
import { columns } from '../output/columns.ts';
import { type DemoCluster, nodeIds } from './cluster.ts';

const redrawMs = 100;

/** Fewer rows would scroll the picture away while it is redrawn. */
const rowsMin = 20;

/** Shows the nodes and locks of the demo at the end of a terminal, below the lines of the timeline. */
export class LiveView {
  readonly #terminal: NodeJS.WriteStream;
  #cluster: DemoCluster | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Number of lines of the current picture. */
  #height = 0;

  constructor(terminal: NodeJS.WriteStream) {
    this.#terminal = terminal;
  }

  static isPossible(terminal: NodeJS.WriteStream): boolean {
    return terminal.isTTY && terminal.rows >= rowsMin && process.env['TERM'] !== 'dumb';
  }

  show(cluster: DemoCluster): void {
    this.#cluster = cluster;
    this.#timer = setInterval(() => this.#redraw(), redrawMs);
  }

  /** Prints a line of the timeline above the picture. */
  say(line: string): void {
    this.#erase();
    this.#terminal.write(`${line}\n`);
    this.#draw();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#cluster = undefined;
    this.#erase();
  }

  #redraw(): void {
    this.#erase();
    this.#draw();
  }

  #erase(): void {
    if (this.#height === 0) return;
    moveCursor(this.#terminal, 0, -this.#height);
    clearScreenDown(this.#terminal);
    this.#height = 0;
  }

  #draw(): void {
    if (this.#cluster === undefined) return;
    const frame = `\n${frameOf(this.#cluster)}\n`;
    this.#terminal.write(frame);
    this.#height = frame.split('\n').length - 1;
  }
}

/** All lines are shorter than those of the narrowest usual terminal, so that none is wrapped. */
function frameOf(cluster: DemoCluster): string {
  const { sections, leader, counters } = cluster;
  const nodes = nodeIds.map((id) => {
    const state = stateOf(cluster, id);
    return [id, { text: state, style: styles[state] }, String(cluster.pidOf(id) || ''), String(sections.grantsOf(id))];
  });
  const locks = [...counters].map(([lock, counter]) => {
    const holder = sections.holderOf(lock);
    return [lock, holder ?? '', String(counter.tokenHighest), String(counter.increments)];
  });
  const head = `${leader === undefined ? 'electing a leader' : `${leader} leads in term ${cluster.term}`}; ${sections.grants} critical sections`;
  const tables = [
    columns(['NODE', 'STATE', 'PROCESS', 'GRANTS'], nodes),
    columns(['LOCK', 'HOLDER', 'TOKEN', 'WRITES'], locks),
  ];
  return [head, ...tables].join('\n\n');
}

const styles = { leader: 'good', follower: 'good', starting: 'warning', killed: 'bad' } as const;

function stateOf(cluster: DemoCluster, id: string): keyof typeof styles {
  if (cluster.pidOf(id) === 0) return 'killed';
  if (!cluster.ready.has(id)) return 'starting';
  return cluster.leader === id ? 'leader' : 'follower';
}
