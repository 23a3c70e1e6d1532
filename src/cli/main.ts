#!/usr/bin/env node
/** The entry of the command `holdfast`. It imports the rest later, because the cache serves only modules that are not loaded yet. */

import { useCompileCache } from './compile-cache.ts';

useCompileCache(new URL(import.meta.url));
const { runProcess } = await import('./process.ts');
await runProcess();
