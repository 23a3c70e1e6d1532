/**
 * Locks, elections and scheduled jobs for frameworks: NestJS, Fastify, Express, the Fetch standard, node-cron and croner.
 * Each adapter is a package entry of its own, so that users need only the framework that they use.
 */

export {};
