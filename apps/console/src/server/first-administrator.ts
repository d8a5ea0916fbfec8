/**
 * Creates the first administrator from the environment when nobody can log in, so that a new cluster is accessible.
 * Once anybody can log in it does nothing: the environment can neither reset a password nor add a user later. If the
 * process crashes between creating the user and setting the password, nobody can log in yet, so the next start finishes
 * the work.
 */
import { setTimeout as pause } from "node:timers/promises";
import { environment } from "../env";
import { auth } from "./auth";

const RETRY_MS = 1_000;
const TRIES_MAX = 30;

/**
 * Never rejects: after a failed start, Next.js keeps running and answers every request with 500. If retries do not
 * help, the process exits, and its host starts a new one.
 */
export async function ensureFirstAdministrator(): Promise<void> {
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    try {
      return await createIfMissing();
    } catch (error) {
      if (tries === 1 || tries === TRIES_MAX) console.error("The console cannot use the login database.", error);
      await pause(RETRY_MS);
    }
  }
  process.exit(1);
}

async function createIfMissing(): Promise<void> {
  const { REDOUBT_ADMIN_EMAIL: email, REDOUBT_ADMIN_PASSWORD: password } = environment();
  if (email === undefined || password === undefined) return;
  const { adapter, internalAdapter, password: passwords } = await auth().$context;
  if ((await adapter.count({ model: "account" })) > 0) return;
  const known = await internalAdapter.findUserByEmail(email);
  const person = { email, name: "Administrator", emailVerified: true, role: "admin" };
  const user = known?.user ?? (await internalAdapter.createUser(person, { method: "admin" }));
  const hashed = await passwords.hash(password);
  await internalAdapter.linkAccount({
    userId: user.id,
    providerId: "credential",
    accountId: user.id,
    password: hashed,
  });
}
