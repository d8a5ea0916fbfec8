/** What the actions `disable`, `enable` and `delete` do to the account that `account.user` names. */
import type { StaffAction } from "../../model/contract/users-contract.ts";
import type { Write } from "../records/record.ts";
import { type AccountRequest, credentialOf, deletionOf, DISABLED, isDisabled, passwordOf } from "./account-state.ts";
import { codesOf, revokingWrites } from "./codes.ts";
import { revokedOf } from "./logouts.ts";

export function staffWrites({ action }: StaffAction, request: AccountRequest): Write[] {
  const [credential, codes] = [credentialOf(request), codesOf(request)];
  if (!credential) return [];
  const { object, user, value } = credential;
  const stored = value?.verifier ?? "";
  const storing = (verifier: string): Write[] => (verifier === stored ? [] : [{ object, value: { verifier } }]);
  // An identity provider goes on issuing tokens, so its users get a credential that only refuses them.
  const isExternal = user.startsWith("oidc~");
  switch (action) {
    case "delete":
      return [
        ...(isExternal ? storing(DISABLED) : deletionOf(credential)),
        ...[revokedOf(request), codes].flatMap(deletionOf),
      ];
    case "disable":
      if (!value && !isExternal) return [];
      return [...storing(DISABLED + passwordOf(stored)), ...revokingWrites(codes, ["reset", "verification"], request)];
    case "enable":
      if (!isDisabled(stored)) return [];
      if (isExternal) return deletionOf(credential);
      // With a new fingerprint, the earlier tokens stay revoked.
      return storing(`${passwordOf(stored)}$${request.id("$fingerprint").slice(0, 16)}`);
  }
}
