/**
 * The parts of messages that fit only programs. The command line has flags instead of options, and runs no code of the
 * user, so it replaces or omits them when it prints. Both sides take the words from here.
 */
export const optionAdvice = {
  share: 'To share its node, set shared: true in all processes',
  insecure: 'the option insecure: true',
  join: 'set join: true',
  blockedLoop: 'the event loop was blocked or ',
  againstBlocks: '; against blocks, set thread: true and maxEventLoopBlock',
} as const;

/** How a node refuses plaintext. Other releases send and recognize these words, so they never change. */
export const encryptionNeeded = (remedy = 'set the option tls'): string =>
  `this node accepts only encrypted connections: ${remedy}`;

/** The explanation of a loss, for a command that takes `--ttl`. Its process runs no code of the user that could block it. */
export const lossInTermsOfFlags = (text: string): string =>
  text
    .replace(optionAdvice.blockedLoop, '')
    .replace(optionAdvice.againstBlocks, '')
    .replace(/\bsessionTtl(?= \()/, '--ttl');
