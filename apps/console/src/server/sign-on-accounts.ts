/** Decides whether a user of the identity provider is admitted, and in which role. */
import { REVOKED_BY_RESTORE, type SingleSignOnSettings } from "@redoubt/shared";
import type { Account, AuthContext, User } from "better-auth";
import type { ProviderPerson } from "./identity-provider";

type InternalAdapter = AuthContext["internalAdapter"];
type Person = User & { readonly role?: string | null; readonly banReason?: string | null };

/** The error codes that the login page reads from its URL. */
export type SignOnProblem = "provider" | "refused" | "late" | "unverified" | "uninvited" | "revoked" | "disabled";

export class Refused extends Error {
  readonly problem: SignOnProblem;
  constructor(problem: SignOnProblem, sentence: string) {
    super(sentence);
    this.problem = problem;
  }
}

export interface Admission {
  readonly user: Person;
  /** Set if this login changed the user's role. */
  readonly formerRole?: string;
}

/**
 * An account's `scope` stores why its user is admitted: `invited`, or `claim:ROLE` with the role that the claim gave at the
 * last login. Earlier releases stored only `claim`.
 */
const INVITED = "invited";
const CLAIM = "claim";
const isByClaim = ({ scope }: Account): boolean => scope?.split(":")[0] === CLAIM;

/** Refuses a user whose access a restore has revoked, because the backup cannot know who was disabled since. */
export async function admit(
  accounts: InternalAdapter,
  settings: SingleSignOnSettings,
  person: ProviderPerson,
): Promise<Admission> {
  const admission = await match(accounts, settings, person);
  const { email, banReason } = admission.user;
  if (banReason === REVOKED_BY_RESTORE) throw new Refused("revoked", `${email} has not been enabled since the restore`);
  return admission;
}

/** Matches the user by the provider's stable subject ID, or on first login by a verified e-mail address. */
async function match(
  accounts: InternalAdapter,
  settings: SingleSignOnSettings,
  person: ProviderPerson,
): Promise<Admission> {
  const { sub: accountId, email, email_verified: isVerified = settings.trustsAddresses, name } = person;
  const key = { providerId: settings.issuer, accountId };
  const role = roleFrom(settings, person);
  const account = await accounts.findAccountByKey(key);
  const known = account && (await accounts.findUserById(account.userId));
  if (known) return isByClaim(account) ? followClaim(accounts, account, known, role) : { user: known };
  if (email === undefined || isVerified !== true)
    throw new Refused("unverified", "the provider names no verified e-mail address");
  const existing = (await accounts.findUserByEmail(email))?.user;
  // A new subject ID or issuer must not turn a user whom a claim admitted into an invited one.
  const isInvited = existing !== undefined && !(await accounts.findAccounts(existing.id)).some(isByClaim);
  if (!isInvited && role === undefined) throw new Refused("uninvited", `${email} was not invited`);
  // Someone who is missing from the backup may have been disabled too, so newcomers wait while others do.
  const isRestored = (await accounts.countTotalUsers([{ field: "banReason", value: REVOKED_BY_RESTORE }])) > 0;
  const newcomer = {
    email,
    name: name || email,
    emailVerified: true,
    role,
    ...(isRestored && { banReason: REVOKED_BY_RESTORE }),
  };
  const user = existing ?? (await accounts.createUser(newcomer, { method: "sso" }));
  const linked = await accounts.linkAccount({ ...key, userId: user.id, scope: isInvited ? INVITED : CLAIM });
  return isInvited ? { user } : followClaim(accounts, linked, user, role);
}

/** A role that an administrator has set stays until the claim gives another role than at the last login. */
async function followClaim(
  accounts: InternalAdapter,
  account: Account,
  user: Person,
  role: string | undefined,
): Promise<Admission> {
  if (role === undefined) {
    await accounts.deleteUserSessions(user.id);
    throw new Refused("uninvited", `${user.email} was let in for a claim that the provider no longer makes`);
  }
  const scope = `${CLAIM}:${role}`;
  if (account.scope === scope) return { user };
  const formerRole = user.role ?? "viewer";
  // Without a record of the last claim, a lower role may be an administrator's choice.
  const isKept = formerRole === role || (account.scope === CLAIM && isBelow(formerRole, role));
  if (!isKept) {
    await accounts.updateUser(user.id, { role });
    await accounts.deleteUserSessions(user.id);
  }
  // Last, so that the next login completes an interrupted change.
  await accounts.updateAccount(account.id, { scope });
  return isKept ? { user } : { user: { ...user, role }, formerRole };
}

/** The roles that can change nothing come first. */
const BY_PRIVILEGE: readonly string[] = ["viewer", "auditor", "operator", "reviewer", "approver", "admin"];
const isBelow = (role: string, other: string): boolean => BY_PRIVILEGE.indexOf(role) < BY_PRIVILEGE.indexOf(other);

/** With several claim values, the first match in the settings' order wins. */
export function roleFrom(
  { claim, roles = {} }: Pick<SingleSignOnSettings, "claim" | "roles">,
  person: object,
): string | undefined {
  if (claim === undefined || !Object.hasOwn(person, claim)) return undefined;
  const values = [(person as Record<string, unknown>)[claim]].flat().map(String);
  return Object.entries(roles).find(([value]) => values.includes(value))?.[1];
}
