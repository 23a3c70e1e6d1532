// Jazzer.js accepts only JavaScript as its entry.
export { fuzz } from './main.ts';
