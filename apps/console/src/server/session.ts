/** The current session, for pages. Each page checks it (through the layout); none relies on the proxy's check. */
import { headers } from "next/headers";
import { redirect } from "next/navigation";
import { cache } from "react";
import { logInPath } from "./after-log-in";
import { auth } from "./auth";

export interface Person {
  name: string;
  email: string;
  role: string;
}

/** Null when nobody is logged in. @throws when the login database is unreachable */
export const currentPerson = cache(async (): Promise<Person | null> => {
  const session = await auth().api.getSession({ headers: await headers() });
  if (session === null) return null;
  const { name, email, role } = session.user;
  return { name, email, role: typeof role === "string" ? role : "viewer" };
});

export interface OwnSession {
  /** The token that revokes the session; shown only to its owner. */
  token: string;
  isThisOne: boolean;
  browser: string | null;
  address: string | null;
  since: string;
}

export interface OwnPasskey {
  id: string;
  name: string;
  /** The address at which it was created, and the only one where it works. */
  address: string;
  since: string;
  lastUsed: string | null;
}

export interface OwnAccount {
  /** If false, the user logs in through an identity provider. */
  hasPassword: boolean;
  /** An authenticator app. */
  hasSecondFactor: boolean;
  passkeys: OwnPasskey[];
  /** Newest first. */
  sessions: OwnSession[];
}

interface StoredPasskey {
  id: string;
  name: string | null;
  address: string | null;
  createdAt: Date;
  lastUsedAt: Date | null;
}

/** The current user's account details. */
export async function ownAccount(): Promise<OwnAccount> {
  const asked = { headers: await headers() };
  const current = await auth().api.getSession(asked);
  if (current === null) return askToLogIn();
  const sessions = await auth().api.listSessions(asked);
  const { adapter } = await auth().$context;
  const own = [{ field: "userId", value: current.user.id }];
  const app = [...own, { field: "verified", value: true }];
  const password = [...own, { field: "providerId", value: "credential" }];
  const passkeys = await adapter.findMany<StoredPasskey>({ model: "passkey", where: own });
  return {
    hasPassword: (await adapter.count({ model: "account", where: password })) > 0,
    hasSecondFactor: (await adapter.count({ model: "twoFactor", where: app })) > 0,
    passkeys: passkeys.map(({ id, name, address, createdAt, lastUsedAt }) => ({
      id,
      name: name || "Passkey",
      address: address ?? "",
      since: createdAt.toISOString(),
      lastUsed: lastUsedAt?.toISOString() ?? null,
    })),
    sessions: sessions
      .toSorted((a, b) => b.createdAt.getTime() - a.createdAt.getTime())
      .map(({ token, userAgent, ipAddress, createdAt }) => ({
        token,
        isThisOne: token === current.session.token,
        browser: userAgent || null,
        address: ipAddress || null,
        since: createdAt.toISOString(),
      })),
  };
}

export async function requirePerson(): Promise<Person> {
  return (await currentPerson()) ?? askToLogIn();
}

/** Set by the proxy for every page. */
export const PAGE_HEADER = "x-page";

export async function askToLogIn(): Promise<never> {
  redirect(logInPath((await headers()).get(PAGE_HEADER)));
}
