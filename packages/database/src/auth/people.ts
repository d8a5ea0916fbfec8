/**
 * Console users, as administrators manage them. Only better-auth, in the console, creates passwords and second factors.
 * This file adds and removes users, and issues the links with which better-auth lets them choose a password.
 */
import { createHash, randomBytes, randomUUID } from "node:crypto";
import { REVOKED_BY_RESTORE } from "@redoubt/shared";
import type { AuthClient } from "./client.ts";

export interface PersonRow {
  readonly email: string;
  readonly name: string;
  readonly role: string | null;
  readonly createdAt: Date;
  /** Has chosen a password. */
  readonly hasJoined: boolean;
  readonly isDisabled: boolean;
  /** A restore has revoked their access. */
  readonly isRevoked: boolean;
  readonly hasSecondFactor: boolean;
  /** The expiry of the newest unused link; null if there is none. */
  readonly linkUntil: Date | null;
  /** Newest first. */
  readonly sessions: readonly PersonSessionRow[];
}

export interface PersonSessionRow {
  readonly id: string;
  readonly ipAddress: string | null;
  readonly userAgent: string | null;
  readonly createdAt: Date;
  readonly expiresAt: Date;
}

export interface NewPerson {
  readonly email: string;
  readonly name: string;
  readonly role: string;
}

/** `last-administrator`: refused, because no administrator would be left to undo the change. */
export type ChangeOutcome = "done" | "unknown" | "last-administrator";

/** The table is better-auth's, so a link's ID records who issued it. */
const ISSUED_BY = "/by/";
const ADMINISTRATOR = "admin";
/** Password login does not depend on an identity provider. */
const byPassword = { providerId: "credential" };

/** The identifier under which better-auth looks up a token. Only a digest is stored. */
const identifierOf = (token: string): string =>
  createHash("sha256").update(`reset-password:${token}`).digest("base64url");

export class AuthPeople {
  readonly #client: AuthClient;

  constructor(client: AuthClient) {
    this.#client = client;
  }

  /** Sorted by e-mail address. */
  async list(now: Date): Promise<PersonRow[]> {
    const users = await this.#client.user.findMany({
      orderBy: { email: "asc" },
      include: {
        sessions: { where: { expiresAt: { gt: now } }, orderBy: { createdAt: "desc" } },
        accounts: { select: { id: true } },
      },
    });
    const links = await this.#client.verification.findMany({
      where: { value: { in: users.map(({ id }) => id) }, expiresAt: { gt: now } },
      orderBy: { expiresAt: "asc" },
    });
    const linkEnds = new Map(links.map(({ value, expiresAt }) => [value, expiresAt]));
    return users.map((user) => ({
      email: user.email,
      name: user.name,
      role: user.role,
      createdAt: user.createdAt,
      hasJoined: user.accounts.length > 0,
      isDisabled: user.banned === true && (user.banExpires === null || user.banExpires > now),
      isRevoked: user.banReason === REVOKED_BY_RESTORE,
      hasSecondFactor: user.twoFactorEnabled === true,
      linkUntil: linkEnds.get(user.id) ?? null,
      sessions: user.sessions.map(({ id, ipAddress, userAgent, createdAt, expiresAt }) => ({
        id,
        ipAddress,
        userAgent,
        createdAt,
        expiresAt,
      })),
    }));
  }

  /** Returns false if the address is already in use. */
  async add({ email, name, role }: NewPerson): Promise<boolean> {
    const person = { id: randomUUID(), email, name, role, emailVerified: true };
    const { count } = await this.#client.user.createMany({ data: [person], skipDuplicates: true });
    return count === 1;
  }

  /**
   * A token by which the person chooses a password, once; links made before are void. It ends a revocation by a restore.
   * @returns undefined for nobody
   */
  async openLink(email: string, until: Date, by = "local"): Promise<string | undefined> {
    const id = await this.#idOf(email);
    if (id === undefined) return undefined;
    const token = randomBytes(32).toString("base64url");
    const link = { id: randomUUID() + ISSUED_BY + by, identifier: identifierOf(token), value: id, expiresAt: until };
    await this.#client.$transaction([
      this.#client.verification.deleteMany({ where: { value: id } }),
      this.#client.verification.create({ data: link }),
      this.#client.user.updateMany({ where: { id, banReason: REVOKED_BY_RESTORE }, data: { banReason: null } }),
    ]);
    return token;
  }

  /** The unused links, except those of earlier releases, which did not record the issuer. */
  async links(now: Date): Promise<{ id: string; email: string; by: string }[]> {
    const links = await this.#client.verification.findMany({
      where: { id: { contains: ISSUED_BY }, expiresAt: { gt: now } },
    });
    const users = await this.#client.user.findMany({ where: { id: { in: links.map(({ value }) => value) } } });
    return links.map(({ id, value }) => ({
      id,
      email: users.find((user) => user.id === value)?.email ?? "",
      by: id.slice(id.indexOf(ISSUED_BY) + ISSUED_BY.length),
    }));
  }

  async revokeLink(id: string): Promise<void> {
    await this.#client.verification.deleteMany({ where: { id } });
  }

  /** The user must log in again, because an open session would keep the old role for a while. */
  setRole(email: string, role: string): Promise<ChangeOutcome> {
    return this.#changeAccess(email, { role }, role !== ADMINISTRATOR);
  }

  /** Revokes the user's sessions and links. */
  disable(email: string, reason: string): Promise<ChangeOutcome> {
    return this.#changeAccess(email, { banned: true, banReason: reason, banExpires: null }, true);
  }

  async enable(email: string): Promise<ChangeOutcome> {
    const data = { banned: false, banReason: null, banExpires: null };
    const { count } = await this.#client.user.updateMany({ where: { email }, data });
    return count === 0 ? "unknown" : "done";
  }

  /** The password alone is enough to log in until the user sets up another second factor. */
  async removeSecondFactor(email: string): Promise<ChangeOutcome> {
    const id = await this.#idOf(email);
    if (id === undefined) return "unknown";
    await this.#client.$transaction([
      this.#client.twoFactor.deleteMany({ where: { userId: id } }),
      this.#client.passkey.deleteMany({ where: { userId: id } }),
      this.#client.user.update({ where: { id }, data: { twoFactorEnabled: false } }),
    ]);
    return "done";
  }

  /** @param sessionId undefined: all of them. @returns how many ended; undefined for nobody */
  async endSessions(email: string, sessionId?: string): Promise<number | undefined> {
    const userId = await this.#idOf(email);
    if (userId === undefined) return undefined;
    const which = sessionId === undefined ? { userId } : { userId, id: sessionId };
    return (await this.#client.session.deleteMany({ where: which })).count;
  }

  /** Deletes all sessions, password links and unfinished logins, and the keys that sign tokens for the manager. */
  async revokeLogins(): Promise<void> {
    const { session, verification, jwks } = this.#client;
    await this.#client.$transaction([session.deleteMany(), verification.deleteMany(), jwks.deleteMany()]);
  }

  async #idOf(email: string): Promise<string | undefined> {
    return (await this.#client.user.findUnique({ where: { email }, select: { id: true } }))?.id;
  }

  /** If two administrators lock each other out concurrently, the database lets only one succeed. */
  #changeAccess(email: string, data: object, takesAdministration: boolean): Promise<ChangeOutcome> {
    return this.#client.$transaction(
      async (transaction) => {
        const person = await transaction.user.findUnique({ where: { email }, select: { id: true } });
        if (person === null) return "unknown";
        const others = { id: { not: person.id }, role: ADMINISTRATOR, accounts: { some: byPassword } };
        const left = await transaction.user.count({ where: { ...others, NOT: { banned: true } } });
        if (takesAdministration && left === 0) return "last-administrator";
        await transaction.user.update({ where: { id: person.id }, data });
        await transaction.session.deleteMany({ where: { userId: person.id } });
        if ("banned" in data) await transaction.verification.deleteMany({ where: { value: person.id } });
        return "done";
      },
      { isolationLevel: "Serializable" },
    );
  }
}
