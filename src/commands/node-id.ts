export const nodeIdCharsMax = 64;

/** What a node id looks like. It has no flags, so its `source` also serves as a pattern of JSON Schema. */
export const nodeIdPattern: RegExp = new RegExp(`^[A-Za-z0-9._-]{1,${nodeIdCharsMax}}$`);

/** Whether `value` can be the id of a node. */
export const isNodeId = (value: unknown): value is string => typeof value === 'string' && nodeIdPattern.test(value);
