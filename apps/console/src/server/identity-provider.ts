/**
 * The client for the identity provider that an administrator has configured: OpenID Connect's authorization code flow
 * with PKCE, state and nonce. It makes no other requests, limits their time and size, and treats claims about a user as
 * untrusted text.
 */
import { beginningOf, inert, isClientRejected, requestToken, type SingleSignOnSettings } from "@redoubt/shared";
import * as openId from "openid-client";
import { z } from "zod";

const STANDARD_SCOPES = ["openid", "email", "profile"];
const ANSWER_SECONDS = 5;
const ANSWER_BYTES_MAX = 256 * 1024;
/** How long the discovery document is cached, so that repeated page loads do not each query the provider. */
const DESCRIPTION_MS = 10 * 60_000;

/** The values that identify one login from its start to its callback. */
export const beginningSchema = z.object({ state: z.string(), nonce: z.string(), verifier: z.string() });
export type Beginning = z.infer<typeof beginningSchema>;

const NAME_LENGTH_MAX = 200;
const personSchema = z.looseObject({
  sub: z.string().min(1).max(500),
  email: z.email().max(254).toLowerCase().optional().catch(undefined),
  /** Some providers send a string. An unrecognised value counts as false. */
  email_verified: z
    .union([z.boolean(), z.enum(["true", "false"]).transform((text) => text === "true")])
    .optional()
    .catch(false),
  name: z
    .string()
    .transform((name) => inert(name.trim()).slice(0, NAME_LENGTH_MAX))
    .optional()
    .catch(undefined),
});
export type ProviderPerson = z.infer<typeof personSchema>;

export class IdentityProvider {
  #described:
    | { readonly by: string; readonly untilMs: number; readonly answer: Promise<openId.Configuration> }
    | undefined;

  /**
   * The authorization URL, from which the browser returns to `callback`.
   * @param isPlain asks for no scope that the settings do not name
   */
  async addressFor(
    settings: SingleSignOnSettings,
    callback: string,
    beginning: Beginning,
    isPlain: boolean,
  ): Promise<string> {
    const { state, nonce, verifier } = beginning;
    const description = await this.#description(settings);
    // Dex, Okta and Authelia release a claim such as `groups` only for the scope of that name.
    const ofClaim = description.serverMetadata().scopes_supported?.filter((scope) => scope === settings.claim) ?? [];
    const scopes = new Set([...STANDARD_SCOPES, ...(settings.scopes ?? []), ...(isPlain ? [] : ofClaim)]);
    const url = openId.buildAuthorizationUrl(description, {
      redirect_uri: callback,
      scope: [...scopes].join(" "),
      state,
      nonce,
      code_challenge: await openId.calculatePKCECodeChallenge(verifier),
      code_challenge_method: "S256",
    });
    return url.href;
  }

  /** The user identified by this callback URL. Checks state, nonce, signature, issuer and audience. */
  async personAt(settings: SingleSignOnSettings, url: URL, beginning: Beginning): Promise<ProviderPerson> {
    const description = await this.#description(settings);
    const { state, nonce, verifier } = beginning;
    const tokens = await openId.authorizationCodeGrant(description, url, {
      pkceCodeVerifier: verifier,
      expectedState: state,
      expectedNonce: nonce,
      idTokenExpected: true,
    });
    const claims = tokens.claims();
    if (claims === undefined) throw new Error("the provider returned no claims about the user");
    const hasMore = description.serverMetadata().userinfo_endpoint !== undefined;
    const more = hasMore ? await openId.fetchUserInfo(description, tokens.access_token, claims.sub) : {};
    return personSchema.parse({ ...more, ...claims });
  }

  /** Concurrent callers share one discovery request; a failed one is not cached. */
  async #description(settings: SingleSignOnSettings): Promise<openId.Configuration> {
    const by = JSON.stringify(settings);
    if (this.#described?.by !== by || this.#described.untilMs < Date.now())
      this.#described = { by, untilMs: Date.now() + DESCRIPTION_MS, answer: describe(settings) };
    const { answer } = this.#described;
    try {
      return await answer;
    } catch (error) {
      if (this.#described?.answer === answer) this.#described = undefined;
      throw error;
    }
  }
}

export const newBeginning = (): Beginning => ({
  state: openId.randomState(),
  nonce: openId.randomNonce(),
  verifier: openId.randomPKCECodeVerifier(),
});

/** The provider refused, or the user declined. */
export const isRefusal = (error: unknown): boolean => error instanceof openId.AuthorizationResponseError;

export const isUnknownScope = (error: unknown): boolean =>
  error instanceof openId.AuthorizationResponseError && error.error === "invalid_scope";

/** Why it failed, down to the cause: an administrator reads it in the audit log. */
export function causesOf(error: unknown): string {
  const messages: string[] = [];
  for (let each = error; each instanceof Error && messages.length < 5; each = each.cause) {
    const code = "error" in each ? ` (${each.error})` : "";
    messages.push(`${each.message}${code}`);
  }
  return messages.length === 0 ? String(error) : [...new Set(messages)].join(": ");
}

async function describe(client: SingleSignOnSettings): Promise<openId.Configuration> {
  const { issuer, clientId } = client;
  // The client is authenticated below, by the code that the test of the settings uses too.
  const configuration = await openId.discovery(new URL(issuer), clientId, undefined, () => undefined, {
    // The settings allow plain HTTP only for a provider on this machine.
    execute: issuer.startsWith("http:") ? [openId.allowInsecureRequests] : [],
    timeout: ANSWER_SECONDS,
    [openId.customFetch]: ask,
  });
  const methods = configuration.serverMetadata().token_endpoint_auth_methods_supported;
  configuration[openId.customFetch] = async (url, options) => {
    // The token request is the only POST of a log-in.
    if (options.method !== "POST") return ask(url, options);
    const answer = await requestToken({ client, methods, grant: String(options.body) }, async (headers, body) => {
      const response = await ask(url, { ...options, headers: { ...options.headers, ...headers }, body });
      return { status: response.status, text: await response.text() };
    });
    if (isClientRejected(answer)) throw new Error("the provider rejects this client ID and secret");
    return new Response(answer.text, { status: answer.status, headers: { "content-type": "application/json" } });
  };
  return configuration;
}

const ask: openId.CustomFetch = async (url, options) => {
  const answer = await fetch(url, { ...options, body: options.body ?? null, cache: "no-store" } as RequestInit);
  const { status, headers } = answer;
  return new Response(await beginningOf(answer, ANSWER_BYTES_MAX), { status, headers });
};
