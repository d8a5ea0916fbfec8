/** The built-in operation that revokes tokens: one by listing its id, or all by changing the credential's fingerprint. */
import { z } from "zod";
import type { ObjectDefinition, OperationDefinition } from "../contract/define-contract.ts";
import {
  type AccountRequest,
  CREDENTIAL,
  credentialOf,
  deletionOf,
  REVOKED,
  storedOf,
  type Write,
  withoutFingerprint,
} from "./account-state.ts";

/** Unexpired tokens of one user that were logged out one by one. One more logs the user out everywhere. @limit Rate limits */
const REVOKED_MAX = 200;

const token = z.strictObject({ id: z.string().max(64), expiresAt: z.int() });
const schema = z.strictObject({ tokens: z.array(token).max(REVOKED_MAX) });
/** Without `token`, all are revoked. */
const input = z.strictObject({ token: token.optional(), fingerprint: z.string().regex(/^[\w-]{16}$/) });

export type LogoutInput = z.output<typeof input>;

export const REVOKED_OBJECT: ObjectDefinition = { title: "Revoked tokens", key: "{user}", schema };

export const LOGOUT: OperationDefinition = {
  title: "Revoke tokens",
  input,
  output: z.strictObject({}),
  access: [
    { object: `${CREDENTIAL}/{$user}`, mode: "write" },
    { object: `${REVOKED}/{$user}`, mode: "upsert" },
    { object: `${REVOKED}/{$user}`, mode: "delete" },
  ],
  allow: ["user"],
};

export const revokedOf = (request: AccountRequest) => storedOf<z.output<typeof schema>>(request, REVOKED);

export function logoutWrites(request: AccountRequest): Write[] {
  const { token, fingerprint } = request.input as LogoutInput;
  const [credential, revoked] = [credentialOf(request), revokedOf(request)];
  if (!credential?.value || !revoked) return [];
  const live = revoked.value?.tokens.filter(({ id, expiresAt }) => expiresAt > request.now && id !== token?.id) ?? [];
  if (token && live.length < REVOKED_MAX) return [{ object: revoked.object, value: { tokens: [...live, token] } }];
  const verifier = `${withoutFingerprint(credential.value.verifier)}$${fingerprint}`;
  return [{ object: credential.object, value: { verifier } }, ...deletionOf(revoked)];
}
