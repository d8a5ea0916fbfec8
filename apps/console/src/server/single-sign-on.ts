/**
 * Single sign-on. The identity provider authenticates the user; this file decides whether they are admitted, and in
 * which role. Passwords keep working, so nobody is locked out when the provider is down.
 */
import { SINGLE_SIGN_ON_CALLBACK, type SingleSignOnSettings } from "@redoubt/shared";
import type { AuthContext, BetterAuthPlugin, User } from "better-auth";
import { APIError, createAuthEndpoint } from "better-auth/api";
import { setSessionCookie } from "better-auth/cookies";
import { z } from "zod";
import { pageAfterLogIn } from "./after-log-in";
import { hostOf } from "./forwarded";
import {
  beginningSchema,
  causesOf,
  IdentityProvider,
  isRefusal,
  newBeginning,
  type ProviderPerson,
} from "./identity-provider";
import { type LogInRecords, whence } from "./log-in-audit";

const COOKIE = "single_sign_on";
/** The timeout for logging in at the provider. */
const PATIENCE_SECONDS = 15 * 60;

export interface SingleSignOnParts {
  readonly settings: () => Promise<SingleSignOnSettings | undefined>;
  /** The console's public address, to which the provider redirects users. */
  readonly address: () => Promise<string>;
  readonly records: LogInRecords;
}

type InternalAdapter = AuthContext["internalAdapter"];

/** The error codes that the login page reads from its URL. */
type SignOnProblem = "provider" | "refused" | "late" | "unverified" | "uninvited" | "disabled";

class Refused extends Error {
  readonly problem: SignOnProblem;
  constructor(problem: SignOnProblem, sentence: string) {
    super(sentence);
    this.problem = problem;
  }
}

const startedSchema = beginningSchema.extend({ page: z.string() });
const beginQuery = z.object({
  page: z.string().max(2_000).optional(),
  /** Set after a redirect from another address of this console. */
  moved: z.string().optional(),
});

export function singleSignOn({ settings, address, records }: SingleSignOnParts) {
  const provider = new IdentityProvider();
  const known = async () => {
    const found = await settings();
    if (found === undefined) throw new Refused("provider", "it is not set up");
    return found;
  };
  /** The redirect target for a user who is refused. */
  const refuse = async (headers: Headers | undefined, error: unknown): Promise<string> => {
    const { problem, sentence } = refusalOf(error);
    await records.refuse({ ...whence(headers), sentence: `single sign-on: ${sentence}` });
    return `/login?problem=${problem}`;
  };

  const begin = createAuthEndpoint("/single-sign-on/begin", { method: "GET", query: beginQuery }, async (context) => {
    const { createAuthCookie, secret, internalAdapter } = context.context;
    const { page, moved } = context.query;
    const home = await address();
    // The cookie belongs to the address to which the provider sends people back.
    if (moved === undefined && hostOf(context.headers) !== new URL(home).host)
      throw context.redirect(
        `${home}/api/auth/single-sign-on/begin?${new URLSearchParams({ page: page ?? "", moved: "yes" })}`,
      );
    const beginning = newBeginning();
    let next: string;
    try {
      next = await provider.addressFor(await known(), `${home}${SINGLE_SIGN_ON_CALLBACK}`, beginning);
      await internalAdapter.createVerificationValue({
        identifier: beginning.state,
        value: JSON.stringify({ ...beginning, page: pageAfterLogIn(page) }),
        expiresAt: new Date(Date.now() + PATIENCE_SECONDS * 1000),
      });
      const cookie = createAuthCookie(COOKIE, { maxAge: PATIENCE_SECONDS });
      await context.setSignedCookie(cookie.name, beginning.state, secret, cookie.attributes);
    } catch (error) {
      next = await refuse(context.headers, error);
    }
    throw context.redirect(next);
  });

  const end = createAuthEndpoint("/single-sign-on/callback", { method: "GET" }, async (context) => {
    const { createAuthCookie, secret, internalAdapter } = context.context;
    let next: string;
    try {
      const state = await context.getSignedCookie(createAuthCookie(COOKIE).name, secret);
      const kept = state ? await internalAdapter.consumeVerificationValue(state) : null;
      if (kept === null) throw new Refused("late", "came back from the provider too late, or in another browser");
      const { page, ...beginning } = startedSchema.parse(JSON.parse(kept.value));
      const url = new URL(`${await address()}${SINGLE_SIGN_ON_CALLBACK}`);
      url.search = new URL(context.request?.url ?? url).search;
      const provided = await known();
      const user = await admit(internalAdapter, provided, await provider.personAt(provided, url, beginning));
      const session = await sessionFor(internalAdapter, user);
      await setSessionCookie(context, { session, user });
      next = page;
    } catch (error) {
      next = await refuse(context.headers, error);
    }
    throw context.redirect(next);
  });
  return {
    id: "single-sign-on",
    endpoints: { beginSingleSignOn: begin, endSingleSignOn: end },
  } satisfies BetterAuthPlugin;
}

function refusalOf(error: unknown): { problem: SignOnProblem; sentence: string } {
  if (error instanceof Refused) return { problem: error.problem, sentence: error.message };
  return { problem: isRefusal(error) ? "refused" : "provider", sentence: causesOf(error) };
}

async function sessionFor(accounts: InternalAdapter, { id, email }: User) {
  try {
    return await accounts.createSession(id);
  } catch (error) {
    const isDisabled = error instanceof APIError && error.body?.code === "BANNED_USER";
    throw isDisabled ? new Refused("disabled", `${email} is disabled`) : error;
  }
}

/** Stored with a provider account: why its user is admitted. */
const grounds = { invited: "invited", claim: "claim" } as const;

/** Matches the user by the provider's stable subject ID, or on first login by a verified e-mail address. */
async function admit(accounts: InternalAdapter, settings: SingleSignOnSettings, person: ProviderPerson): Promise<User> {
  const { sub: accountId, email, email_verified: isVerified = settings.trustsAddresses, name } = person;
  const key = { providerId: settings.issuer, accountId };
  const role = roleFrom(settings, person);
  const account = await accounts.findAccountByKey(key);
  const known = account && (await accounts.findUserById(account.userId));
  if (known && (account.scope !== grounds.claim || role !== undefined)) return known;
  if (known) throw new Refused("uninvited", `${known.email} was let in for a claim that the provider no longer makes`);
  if (email === undefined || isVerified !== true)
    throw new Refused("unverified", "the provider names no verified e-mail address");
  const invited = (await accounts.findUserByEmail(email))?.user;
  if (invited === undefined && role === undefined) throw new Refused("uninvited", `${email} was not invited`);
  const newcomer = { email, name: name || email, emailVerified: true, role };
  const user = invited ?? (await accounts.createUser(newcomer, { method: "sso" }));
  await accounts.linkAccount({ ...key, userId: user.id, scope: invited ? grounds.invited : grounds.claim });
  return user;
}

/** With several claim values, the first match in the settings' order wins. */
export function roleFrom(
  { claim, roles = {} }: Pick<SingleSignOnSettings, "claim" | "roles">,
  person: object,
): string | undefined {
  if (claim === undefined || !Object.hasOwn(person, claim)) return undefined;
  const told = [(person as Record<string, unknown>)[claim]].flat().map(String);
  return Object.entries(roles).find(([value]) => told.includes(value))?.[1];
}
