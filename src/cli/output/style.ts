import { styleText } from 'node:util';

const formats = { heading: 'bold', good: 'green', warning: 'yellow', bad: 'red', quiet: 'dim' } as const;

/** What a coloured text means. The same colour means the same thing in all commands. */
export type Style = keyof typeof formats;

/** Colours text for a stream, if it is a terminal with colours. `NO_COLOR` and `FORCE_COLOR` take precedence. */
export const styled = (style: Style, text: string, stream: NodeJS.WriteStream = process.stdout): string =>
  text === '' ? text : styleText(formats[style], text, { stream });
