/**
 * Revokes the credentials in a database that has gone back in time, and so cannot tell which have been revoked since. It works on
 * the tables of every release, before their migration.
 */
import { REVOKED_BY_RESTORE } from "@redoubt/shared";
import { connectClient } from "./connection.ts";
import { TimedClient } from "./timed-client.ts";

const TIMEOUT_MS = 60_000;

/** By table. */
const STATEMENTS = {
  session: "DELETE FROM session",
  verification: "DELETE FROM verification",
  jwks: "DELETE FROM jwks",
  account: "UPDATE account SET password = NULL",
  passkey: "DELETE FROM passkey",
  user: `UPDATE "user" SET "banReason" = '${REVOKED_BY_RESTORE}' WHERE banned IS NOT TRUE`,
  ApiToken: `UPDATE "ApiToken" SET "revokedAt" = now() WHERE "revokedAt" IS NULL`,
  // The clients stay, with their roles and idempotency keys, and have a hash that no known key has.
  Client: `UPDATE "Client" SET "keyHash" = coalesce($1::jsonb ->> "keyHash", encode(sha256(uuid_send(gen_random_uuid())), 'hex'))`,
  ClusterSetting: `DELETE FROM "ClusterSetting" WHERE key = 'clients.formerKeys'`,
};

const TABLES = {
  /** With password links, and the keys that sign the console's tokens. */
  sessions: ["session", "verification", "jwks"],
  /** With passkeys, and admission by single sign-on. */
  passwords: ["account", "passkey", "user"],
  tokens: ["ApiToken"],
  keys: ["Client", "ClusterSetting"],
} as const;

export type CredentialKind = keyof typeof TABLES;

/** @param newHashes by the hash of the client key that each replaces */
export async function revokeCredentials(
  url: string,
  kinds: readonly CredentialKind[],
  newHashes: Readonly<Record<string, string>> = {},
): Promise<void> {
  const timed = new TimedClient(await connectClient(url));
  const revoking = timed.within(TIMEOUT_MS, async (client) => {
    await client.query("BEGIN");
    for (const table of kinds.flatMap((kind) => TABLES[kind])) {
      const { rows } = await client.query("SELECT 1 WHERE to_regclass(quote_ident($1)) IS NOT NULL", [table]);
      if (rows.length > 0) await client.query(STATEMENTS[table], table === "Client" ? [JSON.stringify(newHashes)] : []);
    }
    await client.query("COMMIT");
  });
  await revoking.finally(() => timed.close());
}
