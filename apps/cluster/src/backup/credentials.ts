/**
 * A backup cannot know which of its credentials were revoked later, so a restore revokes them all
 * (docs/operate/backup.md#credentials).
 */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type CredentialKind, revokeCredentials } from "@redoubt/database/examine";
import { tryOr } from "../adapters/try-or.ts";
import { hashOfKey, newClientKey } from "../configuration-manager/access/clients/clients.ts";
import { writeSecret } from "../launch/prepare.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { DatabaseRecord } from "../runtime/identity/database-record.ts";
import { withNewTokenSecret } from "../traffic-regulator/end-users/user-keys.ts";

const KINDS: Readonly<Record<string, readonly CredentialKind[]>> = {
  manager: ["keys", "tokens"],
  auth: ["sessions", "passwords"],
};

const CONSEQUENCES: Readonly<Record<CredentialKind, string>> = {
  sessions: "all console sessions and password links have ended",
  passwords:
    "console passwords and passkeys are removed: run redoubt user password EMAIL for those who should have access, or redoubt user enable EMAIL if they use single sign-on",
  tokens: "all API tokens are revoked: create new ones with redoubt token add",
  keys: "all client keys are revoked: run redoubt client rotate NAME for those that should have access",
};

const REVIVED: Partial<Record<CredentialKind, string>> = {
  passwords: "console users and passwords",
  tokens: "API tokens",
  keys: "client keys",
};

const newSecret = (): string => randomBytes(32).toString("base64url");
const defaultKeyFile = (data: string): string => join(dataLayout(data).secrets, "client-key");

export const readDefaultKey = (data: string): string | undefined =>
  tryOr(() => readFileSync(defaultKeyFile(data), "utf8"), undefined);

export class Revocation {
  readonly #allowsRevoked: boolean;
  readonly #kinds = new Set<CredentialKind>();
  readonly #defaultKey = newClientKey();
  readonly #newHashes: Readonly<Record<string, string>>;

  /**
   * @param allowsRevoked only sessions end
   * @param defaultKey the text of `secrets/client-key`. Its client gets a new key at once.
   */
  constructor(allowsRevoked: boolean, defaultKey: string | undefined) {
    this.#allowsRevoked = allowsRevoked;
    this.#newHashes = defaultKey ? { [hashOfKey(defaultKey.trim())]: hashOfKey(this.#defaultKey) } : {};
  }

  async inDatabase(name: string, url: string, kinds = KINDS[name] ?? []): Promise<void> {
    for (const kind of kinds) this.#kinds.add(kind);
    const revoked = kinds.filter((kind) => this.#revokes(kind));
    if (revoked.length > 0) await revokeCredentials(url, revoked, this.#newHashes);
  }

  /** For a backup without the manager's database, whose clients and tokens will come from the host's record. */
  inRecord(essentials: DatabaseRecord["essentials"]): DatabaseRecord["essentials"] {
    if (essentials === undefined) return undefined;
    this.#kinds.add("keys").add("tokens");
    if (this.#allowsRevoked) return essentials;
    const { Client = [], ApiToken = [], ClusterSetting = [] } = essentials;
    return {
      ...essentials,
      Client: Client.map((row) => ({
        ...row,
        keyHash: this.#newHashes[String(row.keyHash)] ?? hashOfKey(newSecret()),
      })),
      ApiToken: ApiToken.map((row) => ({ ...row, revokedAt: row.revokedAt ?? new Date().toISOString() })),
      ClusterSetting: ClusterSetting.filter(({ key }) => key !== "clients.formerKeys"),
    };
  }

  /** Call after the databases. Returns what the operator must know. */
  finish(data: string): string[] {
    const kinds = [...this.#kinds].sort();
    if (kinds.includes("keys") && this.#revokes("keys") && Object.keys(this.#newHashes).length > 0)
      writeSecret(defaultKeyFile(data), `${this.#defaultKey}\n`);
    if (kinds.includes("passwords") && this.#revokes("passwords"))
      rmSync(join(dataLayout(data).secrets, "initial-admin-password"), { force: true });
    const revived = kinds.flatMap((kind) => (this.#revokes(kind) ? [] : (REVIVED[kind] ?? [])));
    return [
      ...kinds.filter((kind) => this.#revokes(kind)).map((kind) => CONSEQUENCES[kind]),
      ...(revived.length > 0 ? [`those that were revoked since are valid again: ${revived.join("; ")}`] : []),
    ];
  }

  #revokes(kind: CredentialKind): boolean {
    return kind === "sessions" || !this.#allowsRevoked;
  }
}

/** Replaces the administration token, and the key of end users' tokens and codes. Their passwords stay valid. */
export function replaceTokenSecrets(data: string): void {
  const { adminToken, userKey } = dataLayout(data);
  writeSecret(adminToken, newSecret());
  if (existsSync(userKey)) writeSecret(userKey, withNewTokenSecret(readFileSync(userKey, "utf8"), newSecret()));
}
