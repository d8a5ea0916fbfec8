/** The log-in database: a Prisma client for better-auth, and what the configuration manager may read of it. */
export { type AuthClient, createAuthClient } from "./client.ts";
export { type LogInEvent, LogInEvents, type LogInListener, listenForLogIns } from "./log-in-events.ts";
export { AuthPeople, type ChangeOutcome, type PersonRow } from "./people.ts";
export { AuthReader } from "./reader.ts";
