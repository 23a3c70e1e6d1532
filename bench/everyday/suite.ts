import { count, positive, toggle, word } from '../options.ts';
import { installedSubjects } from '../subjects/choice.ts';
import { attempt, chosenParts, type Suite } from '../suite.ts';
import { rotated } from '../turns.ts';
import { defaults, type Settings } from './settings.ts';
import { measureTurn, parts } from './turn.ts';

export const everydaySuite: Suite<Settings> = {
  name: 'everyday',
  about: 'ten pairs a second in new and in warm processes, the cost of idle servers, and a restart',
  parts,
  takesCompare: true,
  needsLinux: true,
  options: {
    peers: toggle('also etcd, ZooKeeper, Redlock and PostgreSQL'),
    subjects: word('LIST', 'only some of the subjects, such as holdfast,etcd'),
    rounds: count('samples of each figure, each from new processes'),
    rate: positive('pairs a second'),
    pairs: count('pairs in each sample'),
    warmPairs: count('pairs at full speed between the new and the warm sample'),
    settleMs: count('the pause after the start, and after the warm-up', 0),
    idleMs: count('the time in which idle servers are measured'),
  },
  defaults,
  measure: async (run, settings) => {
    const subjects = installedSubjects(run, settings, ['thread']);
    for (let round = 0; round < settings.rounds; round += 1) {
      for (const part of chosenParts(run, parts)) {
        for (const subject of rotated(subjects.filter(part.appliesTo), round)) {
          const what = `${part.name}, ${subject.name}`;
          run.say(`round ${round + 1} of ${settings.rounds}: ${what}`);
          await attempt(run, what, () => measureTurn(run, { part, subject, round, settings }), subject.name);
        }
      }
    }
  },
};
