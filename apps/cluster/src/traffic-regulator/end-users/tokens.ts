/** Issues the cluster's own tokens, and verifies them and those of the configured OpenID Connect issuers. */
import { createHash, randomBytes } from "node:crypto";
import { isUserId, trimOldest } from "@redoubt/shared";
import { decodeJwt, errors, type JWTVerifyResult, jwtVerify, SignJWT } from "jose";
import type { UserIssuer } from "../../runtime/configuration/user-issuers.ts";
import { IssuerKeys } from "./issuers.ts";
import { invalidToken, Rejection } from "./rejection.ts";
import type { UserKeys } from "./user-keys.ts";

const OWN_ISSUER = "redoubt";
/** Public-key algorithms only: with a symmetric one, an issuer's public key would sign tokens. */
const ALGORITHMS = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "ES512",
  "EdDSA",
  "Ed25519",
];
const CLOCK_TOLERANCE_SECONDS = 30;
const CACHED_MAX = 20_000;
/** Bounds how long a key that its issuer has withdrawn is still trusted. */
const CACHED_MS = 60_000;

export interface Identity {
  readonly user: string;
  /** Identifies the credential for which the token was issued; absent in tokens of other issuers. */
  readonly fingerprint?: string;
  /** Identifies one of the cluster's own tokens, for a logout. */
  readonly tokenId?: string;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
}

export interface TokenParts {
  readonly keys: () => UserKeys;
  readonly issuers: readonly UserIssuer[];
  readonly now: () => number;
  readonly onIssuerFailure: (issuer: string, reason: string) => void;
}

const sha256 = (text: string): string => createHash("sha256").update(text).digest("base64url");

export class Tokens {
  readonly #parts: TokenParts;
  readonly #issuers = new Map<string, { readonly keys: IssuerKeys; readonly audiences: string[] }>();
  readonly #verified = new Map<
    string,
    { readonly identity: Identity; readonly until: number; readonly keyId: string | undefined }
  >();

  constructor(parts: TokenParts) {
    this.#parts = parts;
    for (const { issuer, audience } of parts.issuers) {
      const keys = new IssuerKeys(issuer, parts.now, (reason) => parts.onIssuerFailure(issuer, reason));
      this.#issuers.set(issuer, { keys, audiences: [...(this.#issuers.get(issuer)?.audiences ?? []), audience] });
    }
  }

  issue(user: string, fingerprint: string, lifetimeSeconds: number): Promise<string> {
    const issuedAt = Math.floor(this.#parts.now() / 1000);
    return new SignJWT({
      iss: OWN_ISSUER,
      sub: user,
      cred: fingerprint,
      jti: randomBytes(9).toString("base64url"),
      iat: issuedAt,
      exp: issuedAt + lifetimeSeconds,
    })
      .setProtectedHeader({ alg: "HS256", typ: "JWT" })
      .sign(this.#parts.keys().tokens);
  }

  /** Rejects with 401, or with 503 when the issuer's keys cannot be had. */
  async verify(token: string): Promise<Identity> {
    const name = sha256(token);
    const now = this.#parts.now();
    const known = this.#verified.get(name);
    const isCurrent = known?.keyId === undefined || known.keyId === this.#parts.keys().id;
    if (known && now < known.until && isCurrent) return known.identity;
    this.#verified.delete(name);
    const { keyId, ...identity } = await this.#verifyUncached(token).catch((error: unknown) => {
      throw error instanceof Rejection ? error : invalidToken(reasonOf(error));
    });
    this.#verified.set(name, { identity, keyId, until: Math.min(identity.expiresAt, now + CACHED_MS) });
    trimOldest(this.#verified, CACHED_MAX);
    return identity;
  }

  /** `keyId` is that of the user key, for one of the cluster's own tokens. */
  async #verifyUncached(token: string): Promise<Identity & { readonly keyId?: string }> {
    const { iss: issuer = "" } = decodeJwt(token);
    const common = { issuer, currentDate: new Date(this.#parts.now()), requiredClaims: ["sub", "exp"] };
    if (issuer === OWN_ISSUER) {
      const { id: keyId, tokens } = this.#parts.keys();
      const { payload } = await jwtVerify(token, tokens, { ...common, algorithms: ["HS256"] });
      if (!isUserId(payload.sub) || typeof payload.cred !== "string") throw invalidToken(NOT_VALID);
      // Tokens of earlier releases have no id.
      const tokenId = payload.jti ?? String(payload.iat);
      return { user: payload.sub, fingerprint: payload.cred, tokenId, keyId, expiresAt: Number(payload.exp) * 1000 };
    }
    const trusted = this.#issuers.get(issuer);
    if (!trusted) throw invalidToken("The token's issuer is not one that this service accepts.");
    const verified = await jwtVerify(token, trusted.keys.find, {
      ...common,
      algorithms: ALGORITHMS,
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
    });
    checkPurpose(verified, trusted.audiences);
    const { payload } = verified;
    if (typeof payload.sub !== "string" || payload.sub === "") throw invalidToken(NOT_VALID);
    // A subject is unique only within its issuer and may be any text.
    const user = `oidc~${sha256(JSON.stringify([issuer, payload.sub])).slice(0, 32)}`;
    return { user, expiresAt: Number(payload.exp) * 1000 };
  }
}

const NOT_VALID = "The token is not valid.";

/** Types that name a purpose end in `+jwt` (RFC 8725, 3.11). Of those, only access and ID tokens identify a caller. */
const OTHER_TYPE = /^(?!(application\/)?(at|id_token)\+jwt$).*\+jwt$/i;

/** An issuer signs other tokens with the same keys and audience, such as logout tokens, which need not state their type. */
function checkPurpose({ payload, protectedHeader }: JWTVerifyResult, audiences: readonly string[]): void {
  if (OTHER_TYPE.test(String(protectedHeader.typ)) || isEventSet(payload.events))
    throw invalidToken("The token is neither an access token nor an ID token.");
  // Amazon Cognito's access tokens have no audience, and name the client instead.
  const named = [payload.aud ?? payload.client_id].flat();
  if (!audiences.some((audience) => named.includes(audience)))
    throw invalidToken(`The token's "aud" claim is not valid.`);
}

/** The members of a security event token's `events` are named by URIs (RFC 8417, 2.2). */
const isEventSet = (events: unknown): boolean => Object.keys(Object(events)).some((name) => name.includes(":"));

function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "The token has expired.";
  return error instanceof errors.JWTClaimValidationFailed
    ? `The token's "${error.claim}" claim is not valid.`
    : NOT_VALID;
}
