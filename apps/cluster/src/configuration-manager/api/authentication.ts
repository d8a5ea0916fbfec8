/**
 * Authenticates the caller by a Bearer token: a console session token (a five-minute JWT that carries the role), an API
 * token, or this machine's administration token (`DATA/secrets/admin-token`). Session tokens are verified with the
 * console's public keys and cannot be issued here. Cookies are ignored, so a browser has no ambient authority.
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey, jwtVerify } from "jose";
import { z } from "zod";
import { withTimeout } from "../../runtime/async/promises.ts";
import { type Actor, AdministrationError, API_TOKEN_PREFIX, roles } from "./actor.ts";
import type { SessionDirectory } from "./feed.ts";

/** Public keys that verify session tokens. Refetched for an unknown key ID, at most every few seconds. */
export interface JwksProvider {
  keys(): Promise<JSONWebKeySet>;
}

export interface ApiTokenDirectory {
  /** Null for an unknown, expired or revoked token. */
  authenticate(token: string): Promise<Actor | null>;
  /** Why `authenticate` refused it, for its holder. */
  whyRefused(token: string): Promise<string>;
  activeActors(): Promise<ReadonlySet<string>>;
}

export interface AuthenticationOptions {
  /** Content of `DATA/secrets/admin-token`. */
  adminToken: string;
  /** Accepted too, while a rotation replaces the file host by host. */
  otherAdminTokens?: (() => readonly string[]) | undefined;
  jwks: JwksProvider;
  apiTokens: ApiTokenDirectory;
}

/** Shared constants: the console writes them into its tokens and the manager requires them. */
export const tokenIssuer = "redoubt-console";
export const tokenAudience = "redoubt-administration";

export interface Session {
  actor: Actor;
  /** Console session or API token behind the call, for revocation; null for the administration token. */
  sessionId: string | null;
  /** Epoch milliseconds; null unless it is a console session. */
  expiresAtMs: number | null;
}

export type Authenticate = (authorization: string | undefined) => Promise<Session | null>;

const adminTokenLengthMin = 32;
const authorizationLengthMax = 8192;
const refetchIntervalMs = 5_000;
const sessionCheckTimeoutMs = 5_000;
const clockToleranceSeconds = 5;

const payloadSchema = z.object({
  sub: z.string().min(1).max(200),
  email: z.string().min(1).max(254),
  role: z.enum(roles),
  sid: z.string().min(1).max(200),
  exp: z.int().positive(),
});

/** The API token in an Authorization header, valid or not. */
export function apiTokenIn(authorization: string | undefined): string | undefined {
  const token = /^Bearer (\S+)$/.exec(authorization ?? "")?.[1];
  return token?.startsWith(API_TOKEN_PREFIX) ? token : undefined;
}

export function createAuthentication(options: AuthenticationOptions): Authenticate {
  if (options.adminToken.length < adminTokenLengthMin) {
    throw new Error(`administration token: expected at least ${adminTokenLengthMin} characters`);
  }
  const adminDigest = sha256(options.adminToken);
  const verifyKeys = cachedKeys(options.jwks);

  return async (authorization) => {
    if (authorization === undefined || authorization.length > authorizationLengthMax) return null;
    const token = /^Bearer (\S+)$/.exec(authorization)?.[1];
    if (token === undefined) return null;
    // Digests have a fixed length, so the comparison takes the same time for every wrong token.
    const accepted = [adminDigest, ...(options.otherAdminTokens?.() ?? []).map(sha256)];
    if (accepted.some((digest) => timingSafeEqual(sha256(token), digest))) {
      return { actor: { name: "local", role: "admin", via: "local" }, sessionId: null, expiresAtMs: null };
    }
    if (!token.startsWith(API_TOKEN_PREFIX)) return sessionOf(token, verifyKeys);
    const actor = await options.apiTokens.authenticate(token);
    return actor && { actor, sessionId: `${API_TOKEN_PREFIX}:${actor.name}`, expiresAtMs: null };
  };
}

/** Rejects if the login database does not answer in time. */
async function revokedAmong(sessions: SessionDirectory, ids: readonly string[]): Promise<ReadonlySet<string>> {
  const revoked = await withTimeout(sessions.revoked(ids), sessionCheckTimeoutMs, undefined).catch(() => undefined);
  if (revoked === undefined) throw loginsUnavailable();
  return revoked;
}

const loginsUnavailable = (): AdministrationError =>
  new AdministrationError(
    "unavailable",
    "The login database does not answer, so your session cannot be checked. Try again in a moment, or use the command line.",
  );

/** A session token carries its role for five minutes, so each call also checks the session. Rejects if it cannot. */
export function withSessionCheck(authenticate: Authenticate, sessions: SessionDirectory): Authenticate {
  return async (authorization) => {
    const session = await authenticate(authorization);
    if (session?.actor.via !== "console" || session.sessionId === null) return session;
    return (await revokedAmong(sessions, [session.sessionId])).has(session.sessionId) ? null : session;
  };
}

/** The check of live sockets. A socket closes when its token expires or is revoked, or its session cannot be checked. */
export function withApiTokens(sessions: SessionDirectory, apiTokens: ApiTokenDirectory): SessionDirectory {
  const prefix = `${API_TOKEN_PREFIX}:`;
  return {
    async revoked(ids) {
      const ofTokens = ids.filter((id) => id.startsWith(prefix));
      const active = ofTokens.length === 0 ? new Set<string>() : await apiTokens.activeActors();
      const ended = ofTokens.filter((id) => !active.has(id.slice(prefix.length)));
      const ofConsole = ids.filter((id) => !id.startsWith(prefix));
      // Reported first, so that a slow login database cannot keep a revoked token connected.
      if (ended.length > 0 || ofConsole.length === 0) return new Set(ended);
      return revokedAmong(sessions, ofConsole).catch(() => new Set(ofConsole));
    },
  };
}

type KeyLookup = JWTVerifyGetKey;

async function sessionOf(token: string, keys: KeyLookup): Promise<Session | null> {
  try {
    const { payload } = await jwtVerify(token, keys, {
      issuer: tokenIssuer,
      audience: tokenAudience,
      algorithms: ["EdDSA", "Ed25519"],
      clockTolerance: clockToleranceSeconds,
    });
    const parsed = payloadSchema.safeParse(payload);
    if (!parsed.success) return null;
    const { email, role, sid, exp } = parsed.data;
    return { actor: { name: email, role, via: "console" }, sessionId: sid, expiresAtMs: exp * 1000 };
  } catch (error) {
    // An invalid token is the caller's error. Unreadable keys are a server error and must propagate.
    if (error instanceof errors.JOSEError) return null;
    throw error;
  }
}

function cachedKeys(provider: JwksProvider): KeyLookup {
  let current: KeyLookup | null = null;
  let fetchedAtMs = 0;
  return async (header, token) => {
    if (current !== null) {
      try {
        return await current(header, token);
      } catch (error) {
        const unknownKey = error instanceof errors.JWKSNoMatchingKey;
        if (!unknownKey || performance.now() - fetchedAtMs < refetchIntervalMs) throw error;
      }
    }
    current = createLocalJWKSet(await provider.keys().catch(() => Promise.reject(loginsUnavailable())));
    fetchedAtMs = performance.now();
    return current(header, token);
  };
}

function sha256(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
