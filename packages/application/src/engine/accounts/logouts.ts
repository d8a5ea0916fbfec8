/** The built-in operation that revokes tokens: one by listing its id, or all by changing the credential's fingerprint. */
import type { Write } from "../records/record.ts";
import type { LogoutInput, Revoked } from "./account-schemas.ts";
import {
  type AccountRequest,
  credentialOf,
  deletionOf,
  REVOKED,
  REVOKED_MAX,
  storedOf,
  withoutFingerprint,
} from "./account-state.ts";

export const revokedOf = (request: AccountRequest) => storedOf<Revoked>(request, REVOKED);

export function logoutWrites(request: AccountRequest): Write[] {
  const { token, fingerprint } = request.input as LogoutInput;
  const [credential, revoked] = [credentialOf(request), revokedOf(request)];
  if (!credential?.value || !revoked) return [];
  const live = revoked.value?.tokens.filter(({ id, expiresAt }) => expiresAt > request.now && id !== token?.id) ?? [];
  if (token && live.length < REVOKED_MAX) return [{ object: revoked.object, value: { tokens: [...live, token] } }];
  const verifier = `${withoutFingerprint(credential.value.verifier)}$${fingerprint}`;
  return [{ object: credential.object, value: { verifier } }, ...deletionOf(revoked)];
}
