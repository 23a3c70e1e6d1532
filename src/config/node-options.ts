// From checked settings to the options of `Holdfast.open`. `spell` writes the names of settings in errors.

import { wrongType } from '../errors.ts';
import type { HoldfastOptions, JoiningOptions, TlsOptions } from '../options.ts';
import type { Spelling } from './setting-names.ts';
import { type SettingKey, settingKeys, settingOf, type settingTable } from './setting-table.ts';
import type { Settings } from './sources.ts';
import { tlsFiles } from './tls-files.ts';
import { shortened } from './typed-text.ts';

type Table = typeof settingTable;

type KeysTo<Target> = { [Key in SettingKey]: Table[Key] extends { readonly to: Target } ? Key : never }[SettingKey];

/** Those of the settings whose rows name this part of the options. */
export function passedTo<Target extends 'options' | 'limits', Given extends { readonly [Key in SettingKey]?: unknown }>(
  target: Target,
  settings: Given,
): Pick<Given, KeysTo<Target>> {
  const keys = settingKeys.filter((key) => settingOf(key).to === target && key in settings);
  return Object.fromEntries(keys.map((key) => [key, settings[key]])) as Pick<Given, KeysTo<Target>>;
}

type ClusterSettings = Partial<
  Pick<Settings, 'members' | 'join' | 'founders' | 'discover' | 'founded' | 'onlyFoundersVote'>
>;

type ClusterOptions =
  | Pick<HoldfastOptions, 'members' | 'join'>
  | Pick<JoiningOptions, 'join' | 'founders' | 'discover' | 'founded' | 'onlyFoundersVote'>;

/** The options that say how a node finds its cluster. Throws a TypeError if settings contradict each other. */
export function clusterOptions(settings: ClusterSettings, spell: Spelling): ClusterOptions {
  const { members, join, founders, discover, founded, onlyFoundersVote } = settings;
  const auto = spell('join', 'auto');
  if (join === 'auto') {
    if (members !== undefined) {
      throw wrongType(`${spell('members')}: with ${auto}, name these nodes in ${spell('founders')}`);
    }
    if (founders === undefined) throw wrongType(`${spell('founders')}: expected the nodes that start the cluster`);
    return { join, founders, discover, founded, onlyFoundersVote };
  }
  if (founded === true) {
    const instead = `with ${spell('members')}, ${spell('join')} has that effect`;
    throw wrongType(`${spell('founded')}: expected ${auto} as well; ${instead}`);
  }
  if (onlyFoundersVote === true) throw wrongType(`${spell('onlyFoundersVote')}: expected ${auto} as well`);
  if (founders !== undefined || discover !== undefined) {
    throw wrongType(`${spell('founders')}, ${spell('discover')}: expected ${auto} as well`);
  }
  return { members, join };
}

/** The given id, or else that of the only member. Undefined without members. Throws a TypeError if there is a choice. */
export function nodeIdOf(
  { nodeId, members = {}, join = false }: Partial<Settings>,
  spell: Spelling,
): string | undefined {
  if (nodeId !== undefined) return nodeId;
  const ids = Object.keys(members);
  if (join !== false) throw wrongType(`${spell('nodeId')}: expected an id for the new node`);
  if (ids.length <= 1) return ids[0];
  throw wrongType(`${spell('nodeId')}: expected which of ${shortened(ids.join(', '))} this node is`);
}

/** Undefined: no encryption. */
export function tlsOptions(settings: Partial<Settings>, spell: Spelling): TlsOptions | undefined {
  const files = tlsFiles(settings, spell);
  return files && { ...files, nodeNames: settings.tlsNodeNames };
}
