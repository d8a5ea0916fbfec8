import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { REVOKED_BY_RESTORE, type SingleSignOnSettings } from "@redoubt/shared";
import { betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { admin } from "better-auth/plugins/admin";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type IdentityProvider, startIdentityProvider } from "../../../../tooling/test/identity-provider.mjs";
import { logInAudit } from "./log-in-audit.ts";
import { roleFrom } from "./sign-on-accounts.ts";
import { singleSignOn } from "./single-sign-on.ts";

const address = "http://localhost:7401";
const callback = `${address}/api/auth/single-sign-on/callback`;

/** The provider's claims for each user. */
const people: Record<string, Record<string, unknown>> = {
  ada: { email: "Ada@example.org", email_verified: true, groups: ["staff"] },
  eve: { email: "ada@example.org", email_verified: false },
  ben: { email: "ben@example.org", email_verified: true, name: "Ben \u202e<b>", groups: ["staff", "operations"] },
  cy: { email: "cy", email_verified: "yes", name: 7 },
  dan: { email: "dan@example.org" },
  flo: { email: "dan@example.org", email_verified: "false" },
  gus: { email: "gus@example.org", email_verified: "true" },
};

let provider: IdentityProvider;
let settings: SingleSignOnSettings | undefined;
let auth: ReturnType<typeof service>;
let told: string[];

function service() {
  const records = {
    add: async (event: { person: string; sentence: string }) => void told.push(`${event.person}: ${event.sentence}`),
    refuse: async (event: { sentence: string }) => void told.push(event.sentence),
  };
  return betterAuth({
    baseURL: address,
    secret: "a secret of this test, long enough",
    database: memoryAdapter({ user: [], session: [], account: [], verification: [] }),
    rateLimit: { enabled: false },
    logger: { disabled: true },
    plugins: [
      admin(),
      singleSignOn({ settings: async () => settings, address: async () => address, records }),
      logInAudit(records),
    ],
  });
}

type Cookies = Map<string, string>;

/** One step of a browser, at the console or at the provider. */
async function visit(url: string, cookies: Cookies): Promise<string> {
  const headers = { host: new URL(url).host, cookie: [...cookies].map((pair) => pair.join("=")).join("; ") };
  const response = url.startsWith(address)
    ? await auth.handler(new Request(url, { headers }))
    : await fetch(url, { headers, redirect: "manual" });
  for (const line of response.headers.getSetCookie()) {
    const [, name = "", value = ""] = /^([^=]+)=([^;]*)/.exec(line) ?? [];
    cookies.set(name, value);
  }
  return new URL(response.headers.get("location") ?? `/status/${response.status}`, url).href;
}

/** The URL that a user ends up at after clicking the button on the login page. */
async function logIn(person: string, change = (url: string) => url, cookies: Cookies = new Map()): Promise<string> {
  provider.visitor = person;
  let url = `${address}/api/auth/single-sign-on/begin?page=/audit`;
  for (let steps = 0; steps < 12 && (url.includes("/single-sign-on/") || url.startsWith(provider.issuer)); steps += 1)
    url = await visit(change(url), cookies);
  return url.replace(address, "");
}

const userAt = async (email: string) => (await (await auth.$context).internalAdapter.findUserByEmail(email))?.user;
const invite = async (email: string) => {
  const { internalAdapter } = await auth.$context;
  await internalAdapter.createUser({ email, name: email, role: "auditor" }, { method: "admin" });
};

beforeAll(async () => {
  provider = await startIdentityProvider(callback, people);
});
afterAll(() => provider.stop());
beforeEach(() => {
  settings = { issuer: provider.issuer, ...provider.client };
  told = [];
  auth = service();
});

test("only invited users are admitted, in their invited role, to the requested page", async () => {
  await invite("ada@example.org");
  expect(await logIn("ada")).toBe("/audit");
  expect(await logIn("ada"), "known by the provider's name now").toBe("/audit");
  expect(await userAt("ada@example.org")).toMatchObject({ role: "auditor" });
  expect(await logIn("ben")).toBe("/login?problem=uninvited");
  expect(await logIn("eve"), "says that she is Ada").toBe("/login?problem=unverified");
  expect(await logIn("cy"), "of whom nothing makes sense").toBe("/login?problem=unverified");
  expect(told).toEqual([
    "ada@example.org: by single sign-on",
    "ada@example.org: by single sign-on",
    "single sign-on: ben@example.org was not invited",
    "single sign-on: the provider names no verified e-mail address",
    "single sign-on: the provider names no verified e-mail address",
  ]);
});

test("an address without a verified claim counts as verified only if an administrator configured that", async () => {
  await invite("dan@example.org");
  await invite("gus@example.org");
  expect(await logIn("gus"), "said in a text").toBe("/audit");
  expect(await logIn("dan")).toBe("/login?problem=unverified");
  settings = { issuer: provider.issuer, ...provider.client, trustsAddresses: true };
  expect(await logIn("eve"), "whose address is said to be unverified").toBe("/login?problem=unverified");
  expect(await logIn("flo"), "the same in a text").toBe("/login?problem=unverified");
  expect(await logIn("dan")).toBe("/audit");
});

test("a claim admits other users in its role while it is present, but never a disabled user", async () => {
  const claimed = { issuer: provider.issuer, ...provider.client, claim: "groups" };
  settings = { ...claimed, roles: { operations: "operator" } };
  expect(await logIn("ben")).toBe("/audit");
  const ben = await userAt("ben@example.org");
  expect(ben, "a name is harmless text").toMatchObject({ role: "operator", name: "Ben ‹U+202E›<b>" });
  expect(await logIn("ada")).toBe("/login?problem=uninvited");
  const { internalAdapter } = await auth.$context;
  await internalAdapter.updateUser(ben?.id ?? "", { banned: true });
  expect(await logIn("ben")).toBe("/login?problem=disabled");
  await internalAdapter.updateUser(ben?.id ?? "", { banned: false, role: "viewer" });
  expect(await logIn("ben")).toBe("/audit");
  expect(await userAt("ben@example.org"), "an administrator's word counts").toMatchObject({ role: "viewer" });
  settings = { ...claimed, roles: { security: "operator" } };
  expect(await logIn("ben")).toBe("/login?problem=uninvited");
});

/** Logs Hal in with these teams, which the provider releases only for the scope `teams`. Returns his role. */
async function halWith(teams: string[], cookies?: Cookies, subject = "hal"): Promise<unknown> {
  people[subject] = { email: "hal@example.org", email_verified: true, teams };
  const roles = { admins: "admin", staff: "operator" } as const;
  settings = { issuer: provider.issuer, ...provider.client, claim: "teams", roles };
  const page = await logIn(subject, undefined, cookies);
  return page === "/audit" ? Reflect.get((await userAt("hal@example.org")) ?? {}, "role") : page;
}
const sessionOf = (cookies: Cookies) =>
  auth.api.getSession({ headers: new Headers({ cookie: [...cookies].map((pair) => pair.join("=")).join("; ") }) });

test("the role follows the claim, and a change or loss of the role ends the user's other sessions", async () => {
  const [first, second]: [Cookies, Cookies] = [new Map(), new Map()];
  expect(await halWith(["admins", "staff"], first)).toBe("admin");
  expect(await halWith(["admins"])).toBe("admin");
  expect(await sessionOf(first)).not.toBeNull();
  expect(await halWith(["staff"])).toBe("operator");
  expect(await sessionOf(first)).toBeNull();
  expect(told.join()).toContain("changed their role from admin to operator");
  expect(await halWith(["admins"], second)).toBe("admin");
  expect(await halWith([])).toBe("/login?problem=uninvited");
  expect(await sessionOf(second)).toBeNull();
});

test("a new subject ID with the same address keeps no role that its claim does not give", async () => {
  await halWith(["admins"]);
  expect(await halWith([], undefined, "hal-2")).toBe("/login?problem=uninvited");
  expect(await halWith(["staff"], undefined, "hal-2")).toBe("operator");
});

test.each([
  ["admin", "operator"],
  ["viewer", "viewer"],
])("an account of an earlier release with the role %s gets %s from a claim for operator", async (role, expected) => {
  const { internalAdapter } = await auth.$context;
  const { id } = await internalAdapter.createUser({ email: "hal@example.org", name: "Hal", role }, { method: "sso" });
  await internalAdapter.linkAccount({ providerId: provider.issuer, accountId: "hal", userId: id, scope: "claim" });
  expect(await halWith(["staff"])).toBe(expected);
});

test("configured scopes are requested, and the claim's scope is dropped if the provider refuses it", async () => {
  await invite("ada@example.org");
  settings = { issuer: provider.issuer, ...provider.client, claim: "teams", roles: { a: "admin" }, scopes: ["more"] };
  const requested: (string | null)[] = [];
  const page = await logIn("ada", (url) => {
    if (url.includes("/auth?")) requested.push(new URL(url).searchParams.get("scope"));
    return requested.length === 1 ? url.replace(/code=[^&]+/, "error=invalid_scope") : url;
  });
  expect([page, ...requested]).toEqual(["/audit", "openid email profile more teams", "openid email profile more"]);
  expect(await logIn("ada", (url) => url.replace(/code=[^&]+/, "error=invalid_scope"))).toBe("/login?problem=refused");
});

test("a response for another login and a wrong secret are both rejected", async () => {
  await invite("ada@example.org");
  const changes = [
    ["state", "another", 'unexpected "state"'],
    ["nonce", "another", 'unexpected ID Token "nonce"'],
    ["iss", "https://other.example.org", 'unexpected "iss"'],
    ["code_challenge", "a".repeat(43), "invalid_grant"],
  ] as const;
  for (const [name, value, cause] of changes) {
    const change = (url: string) => url.replace(new RegExp(`([?&]${name})=[^&]+`), `$1=${value}`);
    expect(await logIn("ada", change), name).toBe("/login?problem=provider");
    expect(told.at(-1)).toContain(cause);
  }
  expect(await logIn("ada", (url) => url.replace(/code=[^&]+/, "error=access_denied"))).toBe("/login?problem=refused");
  expect(await visit(`${callback}?code=stolen&state=x`, new Map())).toBe(`${address}/login?problem=late`);
  settings = { issuer: provider.issuer, ...provider.client, secret: "another" };
  expect(await logIn("ada")).toBe("/login?problem=provider");
  expect(told.at(-1)).toContain("the provider rejects this client ID and secret");
  settings = undefined;
  expect(await logIn("ada")).toBe("/login?problem=provider");
  expect(told.at(-1)).toBe("single sign-on: it is not set up");
  expect(told.filter((sentence) => sentence.startsWith("ada"))).toEqual([]);
});

test("a provider that supports only client_secret_post lets people in", async () => {
  await invite("ada@example.org");
  const usual = provider;
  provider = await startIdentityProvider(callback, people, "client_secret_post");
  settings = { issuer: provider.issuer, ...provider.client };
  const page = await logIn("ada");
  provider.stop();
  provider = usual;
  expect(page).toBe("/audit");
});

test("a provider response that never ends is cut off", async () => {
  const endless = createServer((_request, response) => {
    const more = () => {
      while (response.write(" ".repeat(65_536)));
    };
    response.writeHead(200, { "content-type": "application/json" }).on("drain", more);
    more();
  });
  endless.listen(0, "127.0.0.1");
  await once(endless, "listening");
  const issuer = `http://127.0.0.1:${(endless.address() as AddressInfo).port}`;
  settings = { issuer, ...provider.client };
  expect(await logIn("ada")).toBe("/login?problem=provider");
  expect(told).toHaveLength(1);
  endless.closeAllConnections();
  endless.close();
});

test("the login continues at the provider's callback address", async () => {
  const elsewhere = new Request("http://127.0.0.1:7401/api/auth/single-sign-on/begin?page=/audit", {
    headers: { host: "127.0.0.1:7401" },
  });
  const moved = (await auth.handler(elsewhere)).headers.get("location") ?? "";
  expect(moved).toBe(`${address}/api/auth/single-sign-on/begin?page=%2Faudit&moved=yes`);
  expect(await visit(moved, new Map())).toContain(`${provider.issuer}/auth?`);
});

test("the first value that the settings name decides the role", () => {
  const roles = { security: "reviewer", operations: "operator" } as const;
  expect(roleFrom({ claim: "groups", roles }, { groups: ["operations", "security"] })).toBe("reviewer");
  expect(roleFrom({ claim: "department", roles }, { department: "operations" })).toBe("operator");
  expect(roleFrom({ claim: "groups", roles }, { groups: ["toString"] })).toBeUndefined();
  expect(roleFrom({ claim: "groups", roles }, {})).toBeUndefined();
  expect(roleFrom({}, { groups: ["security"] })).toBeUndefined();
});

test("after a restore, neither a user of the backup nor a newcomer gets in until an administrator enables them", async () => {
  settings = { issuer: provider.issuer, ...provider.client, claim: "groups", roles: { operations: "operator" } };
  const { internalAdapter } = await auth.$context;
  const mark = async (email: string, banReason: string | null) =>
    internalAdapter.updateUser((await userAt(email))?.id ?? "", { banReason });
  await invite("ada@example.org");
  await invite("gus@example.org");
  expect(await logIn("ada")).toBe("/audit");
  for (const name of ["ada", "gus"]) await mark(`${name}@example.org`, REVOKED_BY_RESTORE);
  for (const name of ["ada", "gus", "ben"]) expect(await logIn(name), name).toBe("/login?problem=revoked");
  expect(told.at(-1)).toBe("single sign-on: ben@example.org has not been enabled since the restore");
  await mark("ben@example.org", null);
  expect([await logIn("ben"), await logIn("ada")]).toEqual(["/audit", "/login?problem=revoked"]);
});
