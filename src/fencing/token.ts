import { outOfRange, wrongType } from '../errors.ts';

/** Returns a valid turn. Throws a TypeError or RangeError unless it is a whole number from 1 to 2^53 - 1. */
export const checkTurn = (turn: unknown): number => {
  if (typeof turn !== 'number') throw wrongType(`a turn must be a number, not ${typeof turn}`);
  if (Number.isSafeInteger(turn) && turn >= 1) return turn;
  throw outOfRange(`a turn must be a whole number from 1 to 2^53 - 1, not ${turn}`);
};

/**
 * Returns a fencing token as a number. It may also be a `bigint` or decimal digits, as drivers return a `BIGINT` column.
 * Throws a TypeError or RangeError unless it is a whole number from 1 to 2^53 - 1.
 */
export const checkToken = (token: unknown): number => {
  const isDigits = typeof token === 'string' && /^[0-9]+$/.test(token);
  if (typeof token !== 'number' && typeof token !== 'bigint' && !isDigits) {
    const given = typeof token === 'string' ? JSON.stringify(token.slice(0, 32)) : typeof token;
    throw wrongType(`a fencing token must be a number, a bigint or decimal digits, not ${given}`);
  }
  const number = Number(token);
  if (Number.isSafeInteger(number) && number >= 1) return number;
  throw outOfRange(`a fencing token must be a whole number from 1 to 2^53 - 1, not ${String(token).slice(0, 32)}`);
};
