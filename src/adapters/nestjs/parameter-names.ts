/**
 * The names of a function's parameters, as its source has them; an empty text for a pattern. Minified code has other names,
 * and a function that another decorator has wrapped has none of them.
 */
export function parameterNames(method: (...args: never) => unknown): readonly string[] {
  const source = Function.prototype.toString.call(method).replace(noise, '');
  // An arrow function without parentheses: the first one belongs to its body.
  if (/^[^(]*=>/.test(source)) return [];
  return splitAtCommas(source.slice(source.indexOf('(') + 1)).map((text) => /^\s*([\w$]+)/.exec(text)?.[1] ?? '');
}

/** Comments and texts, which can have brackets and commas. */
const noise = /\/\*[\s\S]*?\*\/|\/\/.*$|(['"`])(?:\\[\s\S]|(?!\1)[\s\S])*\1/gm;

/** Splits the text up to the closing parenthesis, but not within brackets. */
function splitAtCommas(text: string): readonly string[] {
  const parts = [''];
  let depth = 0;
  for (const character of text) {
    if (depth === 0 && character === ')') break;
    if ('([{'.includes(character)) depth += 1;
    if (')]}'.includes(character)) depth -= 1;
    if (depth === 0 && character === ',') parts.push('');
    else parts[parts.length - 1] += character;
  }
  return parts;
}
