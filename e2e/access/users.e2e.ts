/**
 * End users: accounts, tokens from a real OpenID Connect provider, blocks and a regulator failover. No secret may reach the data folder
 * or a backup.
 */
import { strict as assert } from "node:assert";
import { createHash, randomUUID } from "node:crypto";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { startIdentityProvider } from "../../tooling/test/identity-provider.mjs";
import type { Caller, Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, type Need, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

type Reply = { status: number; headers: Headers; text: string; body: Json };
type Options = { body?: unknown; token?: string; key?: string };
type Send = (request: string, options?: Options) => Promise<Reply>;
type Run = { cluster: LocalCluster; send: Send };

/** Every secret of this run contains it. */
const MARK = `secret-${randomUUID()}`;
const ANN = { email: "ann@example.org", password: `${MARK}-first` };
const CHANGED = { ...ANN, password: `${MARK}-second` };
const BOB = { email: "bob@example.org", password: `${MARK}-bob` };
const CALLBACK = "http://127.0.0.1/callback";
const tokens: Set<string> = new Set();

const provider = await startIdentityProvider(CALLBACK, { ada: {}, ben: {} });

/** @returns retries a request that the cluster could not decide */
const sender =
  (caller: Caller): Send =>
  (request, { body, token, key = randomUUID() } = {}) =>
    until(request, 60_000, async () => {
      const [method, path] = request.split(" ");
      const headers = { "content-type": "application/json", "idempotency-key": key };
      const response = await fetch(caller.url + path, {
        method,
        headers: token === undefined ? headers : { ...headers, authorization: `Token ${token}` },
        body: typeof body === "string" ? body : JSON.stringify(body),
      });
      const text = await response.text();
      if (response.status > 500) throw new Error(text);
      const parsed = text === "" ? null : JSON.parse(text);
      if (parsed?.token) tokens.add(parsed.token);
      return { status: response.status, headers: response.headers, text, body: parsed };
    });

function bodyOf(reply: Reply, status: number = 200) {
  expect(reply.status, reply.text).toBe(status);
  expect(reply.text).not.toMatch(/scrypt|\$account|secret-/);
  return reply.body;
}

/** The authorization code flow, as a browser and a relying party go through it. */
async function idTokenOf(person: string) {
  const { clientId, secret } = provider.client;
  const verifier = randomUUID() + randomUUID();
  const query = new URLSearchParams({
    client_id: clientId,
    redirect_uri: CALLBACK,
    response_type: "code",
    scope: "openid",
    code_challenge: createHash("sha256").update(verifier).digest("base64url"),
    code_challenge_method: "S256",
  });
  provider.visitor = person;
  const cookies: string[] = [];
  let url = new URL(`${provider.issuer}/auth?${query}`);
  for (let step = 0; step < 8 && url.origin === provider.issuer; step++) {
    const { headers } = await fetch(url, { headers: { cookie: cookies.join("; ") }, redirect: "manual" });
    cookies.unshift(...headers.getSetCookie().map((line) => line.split(";")[0] ?? ""));
    url = new URL(headers.get("location") ?? "", url);
  }
  const code = url.searchParams.get("code") ?? "";
  const response = await fetch(`${provider.issuer}/token`, {
    method: "POST",
    headers: { authorization: `Basic ${btoa(`${clientId}:${encodeURIComponent(secret)}`)}` },
    body: new URLSearchParams({
      grant_type: "authorization_code",
      code,
      redirect_uri: CALLBACK,
      code_verifier: verifier,
    }),
  });
  return ((await response.json()) as { id_token: string }).id_token;
}

function checkAccounts({ send }: Run) {
  const registered = check("registration is idempotent", async () => {
    const body = { ...ANN, repeated: ANN.password };
    const [first, retry] = [
      await send("POST /users", { body, key: "k" }),
      await send("POST /users", { body, key: "k" }),
    ];
    expect(bodyOf(retry, 201).id).toBe(bodyOf(first, 201).id);
    expect(retry.headers.get("idempotent-replayed")).toBe("true");
    expect(bodyOf(await send("GET /me", { token: retry.body.token })).id).toBe(first.body.id);
    bodyOf(await send(`GET /v1/requests/${first.headers.get("redoubt-request-id")}`), 401);
    bodyOf(await send("POST /users", { body }), 409);
    bodyOf(await send("GET /me"), 401);
  });
  check("a wrong password and an unknown user get the same answer", [registered], async () => {
    const startedAt = performance.now();
    const wrong = await send("POST /login", { body: CHANGED });
    const between = performance.now();
    const unknown = await send("POST /login", { body: BOB });
    bodyOf(wrong, 401);
    expect([unknown.text, ...unknown.headers.keys()]).toStrictEqual([wrong.text, ...wrong.headers.keys()]);
    return `${Math.round(between - startedAt)} and ${Math.round(performance.now() - between)} ms`;
  });
  const changed = check("a password change revokes the old password and token", [registered], async () => {
    const { token } = bodyOf(await send("POST /login", { body: ANN }));
    const changed = bodyOf(await send("PUT /me", { token, body: { password: CHANGED.password } }));
    bodyOf(await send("GET /me", { token }), 401);
    bodyOf(await send("POST /login", { body: ANN }), 401);
    expect(bodyOf(await send("PUT /me", { token: changed.token, body: {} })).token).toBe(changed.token);
  });
  check("invalid inputs with secrets are refused", async () => {
    const bodies = [{ ...ANN, email: MARK }, { password: [MARK] }, `{"password":"${MARK}`, `{"${MARK}":1,"${MARK}":2}`];
    for (const body of bodies) expect((await send("POST /users", { body })).status).toBe(400);
    bodyOf(await send("PUT /me", { body: ANN }), 401);
    bodyOf(await send("POST /v1/operations/nothing", { body: ANN }), 404);
  });
  return changed;
}

function checkUsers({ cluster, send }: Run, passwordChanged: Need) {
  let ann: { id: string; token: string };
  let bob: { id: string; token: string };
  const signedIn = step([passwordChanged], async () => {
    ann = (await send("POST /login", { body: CHANGED })).body;
    bob = (await send("POST /users", { body: BOB })).body;
  });
  const noteOf = async (token: string, pin: string = MARK) =>
    bodyOf(await send("POST /note/open", { token, body: { pin } })).text;
  const noted = check("objects, idempotency keys and requests belong to their user", [signedIn], async () => {
    const saved = await send("PUT /note", { token: ann.token, key: "1", body: { text: "Ann's", pin: MARK } });
    bodyOf(await send("PUT /note", { token: bob.token, key: "1", body: { text: "Bob's", pin: MARK } }));
    const notes = [await noteOf(ann.token), await noteOf(bob.token), await noteOf(ann.token, "0000")];
    expect(notes).toStrictEqual(["Ann's", "Bob's", null]);
    const lookUp = `GET /v1/requests/${saved.headers.get("redoubt-request-id")}`;
    expect([(await send(lookUp, ann)).status, (await send(lookUp, bob)).status]).toStrictEqual([200, 404]);
  });
  check("tokens of an OpenID Connect provider sign users in", async () => {
    const [ada, again, ben] = [await idTokenOf("ada"), await idTokenOf("ada"), await idTokenOf("ben")];
    expect(bodyOf(await send("GET /me", { token: ada })).id).toMatch(/^oidc~/);
    bodyOf(await send("PUT /note", { token: ada, body: { text: "Ada's", pin: MARK } }));
    expect([await noteOf(again), await noteOf(ben)]).toStrictEqual(["Ada's", null]);
  });
  check("a blocked user is refused, and another at the same address is served", [signedIn], async () => {
    await cluster.redoubt("block", "add", `user:${bob.id}`, "--reason", "a test");
    expect([(await send("GET /me", bob)).status, (await send("GET /me", ann)).status]).toStrictEqual([403, 200]);
    await cluster.redoubt("block", "remove", `user:${bob.id}`);
    bodyOf(await send("GET /me", bob));
  });
  check("a deleted account's token and password stop working", [signedIn], async () => {
    bodyOf(await send("DELETE /me", bob), 204);
    bodyOf(await send("GET /me", bob), 401);
    bodyOf(await send("POST /login", { body: BOB }), 401);
  });
  return check("tokens, passwords and digests work after a failover of the regulator", [noted], async () => {
    await cluster.killServer((each) => each.component === "traffic-regulator" && each.role === "primary", 90_000);
    expect(await noteOf(ann.token)).toBe("Ann's");
    expect(bodyOf(await send("POST /login", { body: CHANGED })).id).toBe(ann.id);
  });
}

function checkStorage({ cluster }: Run, secretsUsed: Need) {
  check("no password, PIN or token is in the data folder or a backup", [after([secretsUsed])], async () => {
    const file = join(cluster.data, "users.backup");
    await cluster.redoubt("backup", file);
    const backup = gunzipSync(readFileSync(file));
    rmSync(file);
    assert.ok(
      backup.includes("secrets/user-key") && backup.includes(ANN.email),
      "the backup has the key and the users",
    );
    const secrets = [MARK, ...tokens];
    assert.ok(!secrets.some((each) => backup.includes(each)), "the backup holds a secret");
    const files = readdirSync(cluster.data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    let withAddress = 0;
    for (const { parentPath, name } of files) {
      const bytes = readIfPresent(join(parentPath, name));
      assert.ok(!secrets.some((each) => bytes.includes(each)), `${parentPath}/${name} holds a secret`);
      if (bytes.includes(ANN.email)) withAddress++;
    }
    assert.ok(withAddress >= 4, "the search finds an ordinary field in the journals");
    return `${files.length} files, ${withAddress} with the user's address`;
  });
}

/** The cluster is running, and removes files of its own. */
function readIfPresent(file: string) {
  try {
    return readFileSync(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return Buffer.alloc(0);
  }
}

const application = ["--app", join(projectRoot, "e2e/applications/members"), "--production"];
const issuer = ["--user-issuer", `${provider.issuer}=${provider.client.clientId}`];
afterAll(() => provider.stop());
const cluster = useCluster([...application, ...issuer, "--degree", "traffic-regulator=2"]);
const run = { cluster, send: sender(cluster.caller) };

const passwordChanged = checkAccounts(run);
const secretsUsed = checkUsers(run, passwordChanged);
checkStorage(run, secretsUsed);
checkShutdown(cluster);
