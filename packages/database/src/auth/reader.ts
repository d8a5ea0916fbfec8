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

/** The user of a currently valid session. */
export interface SessionUser {
  readonly sessionId: string;
  readonly userId: string;
  readonly name: string;
  readonly email: string;
  /** Roles in stored order; empty if the user has none. */
  readonly roles: readonly string[];
  readonly expiresAt: Date;
  readonly impersonatedBy: string | null;
}

/** The fields that determine a user's permissions. */
const userFields = { name: true, email: true, role: true, banned: true, banExpires: true } as const;

const sessionFields = {
  id: true,
  userId: true,
  expiresAt: true,
  impersonatedBy: true,
  user: { select: userFields },
} as const;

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

  /** By the session's id, as a console token carries it. Null: no such session, expired, or user banned. */
  async findSessionById(id: string, now: Date): Promise<SessionUser | null> {
    return validSession(await this.#client.session.findUnique({ where: { id }, select: sessionFields }), now);
  }

  /** Null if no user has this address or the user is banned. */
  async findRoles(email: string, now: Date): Promise<readonly string[] | null> {
    const user = await this.#client.user.findUnique({ where: { email }, select: userFields });
    return user === null || isBanned(user, now) ? null : rolesOf(user);
  }
}

interface UserRow {
  readonly name: string;
  readonly email: string;
  readonly role: string | null;
  readonly banned: boolean | null;
  readonly banExpires: Date | null;
}

interface SessionRow {
  readonly id: string;
  readonly userId: string;
  readonly expiresAt: Date;
  readonly impersonatedBy: string | null;
  readonly user: UserRow;
}

const isBanned = ({ banned, banExpires }: UserRow, now: Date): boolean =>
  banned === true && (banExpires === null || banExpires > now);

const rolesOf = ({ role }: UserRow): string[] =>
  (role ?? "")
    .split(",")
    .map((each) => each.trim())
    .filter((each) => each !== "");

function validSession(row: SessionRow | null, now: Date): SessionUser | null {
  if (row === null || row.expiresAt <= now) return null;
  const { user } = row;
  if (isBanned(user, now)) return null;
  return {
    sessionId: row.id,
    userId: row.userId,
    name: user.name,
    email: user.email,
    roles: rolesOf(user),
    expiresAt: row.expiresAt,
    impersonatedBy: row.impersonatedBy,
  };
}
