import { checks } from './checks.ts';
import { checkRelease } from './command.ts';

process.exitCode = await checkRelease(checks);
