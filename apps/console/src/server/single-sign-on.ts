/**
 * Single sign-on. The identity provider authenticates the user; sign-on-accounts.ts decides whether they are
 * admitted. Passwords keep working, so nobody is locked out when the provider is down.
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
  isUnknownScope,
  newBeginning,
} from "./identity-provider";
import { type LogInRecords, recordNewRole, originOf } from "./log-in-audit";
import { admit, Refused, type SignOnProblem } from "./sign-on-accounts";

const COOKIE = "single_sign_on";
const BEGIN = "/api/auth/single-sign-on/begin";
/** The timeout for logging in at the provider. */
const TIMEOUT_SECONDS = 15 * 60;

export interface SingleSignOnParts {
  readonly settings: () => Promise<SingleSignOnSettings | undefined>;
  /** The console's public address, to which the provider redirects users. */
  readonly address: () => Promise<string>;
  readonly records: LogInRecords;
}

type InternalAdapter = AuthContext["internalAdapter"];

const startedSchema = beginningSchema.extend({ page: z.string(), isPlain: z.boolean().optional() });
const beginQuery = z.object({
  page: z.string().max(2_000).optional(),
  /** Set after a redirect from another address of this console. */
  moved: z.string().optional(),
  /** Set after the provider refused a scope that it advertises, but has not assigned to this client. */
  plain: z.string().optional(),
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
    await records.refuse({ ...originOf(headers), sentence: `single sign-on: ${sentence}` });
    return `/login?problem=${problem}`;
  };

  const begin = createAuthEndpoint("/single-sign-on/begin", { method: "GET", query: beginQuery }, async (context) => {
    const { createAuthCookie, secret, internalAdapter } = context.context;
    const { page, moved, plain } = context.query;
    const home = await address();
    // The cookie belongs to the address to which the provider sends people back.
    if (moved === undefined && hostOf(context.headers) !== new URL(home).host)
      throw context.redirect(`${home}${BEGIN}?${new URLSearchParams({ page: page ?? "", moved: "yes" })}`);
    const [beginning, isPlain] = [newBeginning(), plain !== undefined];
    let next: string;
    try {
      next = await provider.addressFor(await known(), `${home}${SINGLE_SIGN_ON_CALLBACK}`, beginning, isPlain);
      await internalAdapter.createVerificationValue({
        identifier: beginning.state,
        value: JSON.stringify({ ...beginning, page: pageAfterLogIn(page), isPlain }),
        expiresAt: new Date(Date.now() + TIMEOUT_SECONDS * 1000),
      });
      const cookie = createAuthCookie(COOKIE, { maxAge: TIMEOUT_SECONDS });
      await context.setSignedCookie(cookie.name, beginning.state, secret, cookie.attributes);
    } catch (error) {
      next = await refuse(context.headers, error);
    }
    throw context.redirect(next);
  });

  const end = createAuthEndpoint("/single-sign-on/callback", { method: "GET" }, async (context) => {
    const { createAuthCookie, secret, internalAdapter } = context.context;
    let next: string;
    let withoutScope: string | undefined;
    try {
      const state = await context.getSignedCookie(createAuthCookie(COOKIE).name, secret);
      const kept = state ? await internalAdapter.consumeVerificationValue(state) : null;
      if (kept === null) throw new Refused("late", "came back from the provider too late, or in another browser");
      const { page, isPlain, ...beginning } = startedSchema.parse(JSON.parse(kept.value));
      if (!isPlain)
        withoutScope = `${await address()}${BEGIN}?${new URLSearchParams({ page, moved: "yes", plain: "yes" })}`;
      const url = new URL(`${await address()}${SINGLE_SIGN_ON_CALLBACK}`);
      url.search = new URL(context.request?.url ?? url).search;
      const provided = await known();
      const person = await provider.personAt(provided, url, beginning);
      const { user, formerRole } = await admit(internalAdapter, provided, person);
      if (formerRole !== undefined) await recordNewRole(records, context.headers, user, formerRole);
      const session = await sessionFor(internalAdapter, user);
      await setSessionCookie(context, { session, user });
      next = page;
    } catch (error) {
      next = withoutScope && isUnknownScope(error) ? withoutScope : await refuse(context.headers, error);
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
