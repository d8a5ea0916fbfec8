/**
 * The configuration manager's reads of the login database: the public keys that verify console tokens, and whether a
 * session is still valid before a destructive action. It never writes here; better-auth does.
 */
import type { AuthClient } from "./client.ts";

/** Public half of a key pair of better-auth's jwt plugin. */
export interface VerificationKey {
  readonly id: string;
  /** JSON Web Key as JSON text. */
  readonly publicKey: string;
  /** Null: the plugin's default algorithm (EdDSA). */
  readonly algorithm: string | null;
  readonly expiresAt: Date | null;
}

/** The fields that determine a user's permissions. */
const userFields = { role: true, banned: true, banExpires: true } as const;

export class AuthReader {
  readonly #client: AuthClient;

  constructor(client: AuthClient) {
    this.#client = client;
  }

  /** Every key, newest first; expired ones too, because tokens signed just before may still be in flight. */
  async verificationKeys(): Promise<VerificationKey[]> {
    const rows = await this.#client.jwks.findMany({
      orderBy: { createdAt: "desc" },
      select: { id: true, publicKey: true, alg: true, expiresAt: true },
    });
    return rows.map(({ id, publicKey, alg, expiresAt }) => ({ id, publicKey, algorithm: alg, expiresAt }));
  }

  /** False if there is no such session, if it has expired, or if its user is banned. */
  async isSessionValid(id: string, now: Date): Promise<boolean> {
    const select = { expiresAt: true, user: { select: userFields } } as const;
    const session = await this.#client.session.findUnique({ where: { id }, select });
    return session !== null && session.expiresAt > now && !isBanned(session.user, now);
  }

  /** Null if no user has this address or the user is banned. */
  async findRoles(email: string, now: Date): Promise<readonly string[] | null> {
    const user = await this.#client.user.findUnique({ where: { email }, select: userFields });
    return user === null || isBanned(user, now) ? null : rolesOf(user);
  }
}

interface UserRow {
  readonly role: string | null;
  readonly banned: boolean | null;
  readonly banExpires: Date | null;
}

const isBanned = ({ banned, banExpires }: UserRow, now: Date): boolean =>
  banned === true && (banExpires === null || banExpires > now);

const rolesOf = ({ role }: UserRow): string[] =>
  (role ?? "")
    .split(",")
    .map((each) => each.trim())
    .filter((each) => each !== "");
