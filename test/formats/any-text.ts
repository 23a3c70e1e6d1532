import * as fc from 'fast-check';

/** Characters that decoders drop, replace or take for the end of something. */
const special = fc.constantFrom('\uFEFF', '\uFFFE', '\uFFFD', '\0', '\n', '\u0080', '\u2028', '\u2029', '\u{10FFFF}');

const part = fc.oneof(fc.string({ unit: 'binary' }), fc.string({ unit: special }), fc.string());

/** Well-formed Unicode of up to 4,096 bytes. Codecs treat short and long texts, and ASCII, in different ways. */
export const anyText: fc.Arbitrary<string> = fc
  .tuple(fc.oneof(special, part), fc.oneof(fc.nat(80), fc.nat(900)), fc.constantFrom('a', 'a', 'é', '🔒'), part)
  .map(([start, count, filler, end]) => start + filler.repeat(count) + end);
