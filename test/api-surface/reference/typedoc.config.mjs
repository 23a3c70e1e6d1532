// Writes `docs/api` from the declarations of all entries of the package: `npm run api:docs`.
import { fileURLToPath } from 'node:url';
import { entries } from './pages.mjs';

const at = (path) => fileURLToPath(new URL(path, import.meta.url));

export default {
  entryPoints: entries.map(({ declarations }) => declarations),
  tsconfig: at('tsconfig.json'),
  skipErrorChecking: true,
  plugin: ['typedoc-plugin-markdown', at('plugin.mjs')],
  out: at('../../../docs/api'),
  name: 'API reference',
  readme: 'none',
  router: 'module',
  theme: 'compact',
  disableSources: true,
  excludeProtected: true,
  sort: ['source-order'],

  // A broken link fails the run, and so does a type that a signature names and no page describes.
  validation: { invalidLink: true, notExported: true },
  intentionallyNotExported: ['EventBody', 'ListenerArguments'],
  treatWarningsAsErrors: true,
  logLevel: 'Warn',

  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  propertyMembersFormat: 'table',
  typeDeclarationFormat: 'table',
  parametersFormat: 'none',
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true, hideSources: true },
};
