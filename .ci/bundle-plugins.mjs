// Plugins for the bundles of the package.
import { posix } from 'node:path';

/**
 * All copies of Zod in a process share their settings through `globalThis`. Ours would change the messages of the
 * application's copy, and the application's settings would change our checks. So ours gets an object of its own.
 */
export const privateZod = {
  name: 'private-zod',
  transform: {
    filter: { id: /node_modules[\\/]zod[\\/]/, code: 'globalThis.__zod' },
    // Both names have the same length, so positions after the first line stay valid for the source map.
    handler: (code) => ({
      code: `const zodGlobals = {};${code.replaceAll('globalThis', 'zodGlobals')}`,
      map: null,
    }),
  },
};

/**
 * The paths of our threads, child processes and web page are computed at run time. Tracers such as `@vercel/nft` would
 * leave those files out of a deployment, so each chunk names the ones it uses in a function that nothing calls. With
 * `new URL`, the bundler of an application would copy them without their imports.
 */
export const traceableFiles = {
  name: 'traceable-files',
  generateBundle({ format }, bundle) {
    for (const chunk of Object.values(bundle).filter(({ type }) => type === 'chunk')) {
      const folder = posix.join(format === 'cjs' ? '/dist/commonjs' : '/dist', chunk.fileName, '..');
      const files = new Set(chunk.code.match(/dist\/([\w/-]+\/main\.js(?=")|web(?=\/\$))/g));
      if (files.size === 0) continue;
      const paths = [...files].map((file) => `__dirname + "/${posix.relative(folder, `/${file}`)}"`);
      const hint = `\nfunction filesForTracers() { return [${paths.join(', ')}]; }\n`;
      chunk.code = chunk.code.replace(/(?=\/\/# sourceMappingURL=)|$/, hint);
    }
  },
};

/**
 * An `import` of a module of Node.js reads all its properties, and so loads what they would load on first use: for
 * `node:http`, that is all of `fetch`. This takes only the named ones from the two modules where that costs most.
 */
export const lazyBuiltins = {
  name: 'lazy-builtins',
  generateBundle(_, bundle) {
    for (const chunk of Object.values(bundle).filter(({ type }) => type === 'chunk')) {
      // Each import stays one line, so the source map stays valid.
      chunk.code = chunk.code.replace(
        /^import (\{.+\}) from ("node:(?:http|util)");$/gm,
        (_line, names, id) => `const ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${id});`,
      );
    }
  },
};
