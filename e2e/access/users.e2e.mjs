/**
 * End users: accounts, tokens from a real OpenID Connect provider, blocks and a regulator failover. No secret may reach the data folder
 * or a backup.
 */
import { strict as assert } from "node:assert";
import { createHash, randomUUID } from "node:crypto";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll } from "vitest";
import { startIdentityProvider } from "../../tooling/test/identity-provider.mjs";
import { killAndAwaitReplacement } from "../cluster/cluster.mjs";
import { after, check, checkFirstStart, checkShutdown, step, useCluster } from "../cluster/harness.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";

/** @typedef {{ status: number, headers: Headers, text: string, body: any }} Reply */
/** @typedef {{ body?: unknown, token?: string, key?: string }} Options */
/** @typedef {(request: string, options?: Options) => Promise<Reply>} Send */
/** @typedef {{ place: import("../cluster/place.mjs").Place, send: Send }} Run */

/** Every secret of this run contains it. */
const MARK = `secret-${randomUUID()}`;
const ANN = { email: "ann@example.org", password: `${MARK}-first` };
const CHANGED = { ...ANN, password: `${MARK}-second` };
const BOB = { email: "bob@example.org", password: `${MARK}-bob` };
const CALLBACK = "http://127.0.0.1/callback";
/** @type {Set<string>} */
const tokens = new Set();

const provider = await startIdentityProvider(CALLBACK, { ada: {}, ben: {} });

/** @param {import("../cluster/http.mjs").Caller} caller @returns {Send} retries a request that the cluster could not decide */
const sender =
  (caller) =>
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

/** @param {Reply} reply @param {number} status */
function bodyOf(reply, status = 200) {
  assert.equal(reply.status, status, reply.text);
  assert.doesNotMatch(reply.text, /scrypt|\$account|secret-/);
  return reply.body;
}

/** The authorization code flow, as a browser and a relying party go through it. @param {string} person */
async function idTokenOf(person) {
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
  const cookies = [];
  let url = new URL(`${provider.issuer}/auth?${query}`);
  for (let step = 0; step < 8 && url.origin === provider.issuer; step++) {
    const { headers } = await fetch(url, { headers: { cookie: cookies.join("; ") }, redirect: "manual" });
    cookies.unshift(...headers.getSetCookie().map((line) => line.split(";")[0]));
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
  return /** @type {{ id_token: string }} */ (await response.json()).id_token;
}

/** @param {Run} run */
function checkAccounts({ send }) {
  const registered = check("registration is idempotent", async () => {
    const body = { ...ANN, repeated: ANN.password };
    const [first, retry] = [
      await send("POST /users", { body, key: "k" }),
      await send("POST /users", { body, key: "k" }),
    ];
    assert.equal(bodyOf(retry, 201).id, bodyOf(first, 201).id);
    assert.equal(retry.headers.get("idempotent-replayed"), "true");
    assert.equal(bodyOf(await send("GET /me", { token: retry.body.token })).id, first.body.id);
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
    assert.deepEqual([unknown.text, ...unknown.headers.keys()], [wrong.text, ...wrong.headers.keys()]);
    return `${Math.round(between - startedAt)} and ${Math.round(performance.now() - between)} ms`;
  });
  const changed = check("a password change revokes the old password and token", [registered], async () => {
    const { token } = bodyOf(await send("POST /login", { body: ANN }));
    const changed = bodyOf(await send("PUT /me", { token, body: { password: CHANGED.password } }));
    bodyOf(await send("GET /me", { token }), 401);
    bodyOf(await send("POST /login", { body: ANN }), 401);
    assert.equal(bodyOf(await send("PUT /me", { token: changed.token, body: {} })).token, changed.token);
  });
  check("invalid inputs with secrets are refused", async () => {
    const bodies = [{ ...ANN, email: MARK }, { password: [MARK] }, `{"password":"${MARK}`, `{"${MARK}":1,"${MARK}":2}`];
    for (const body of bodies) assert.equal((await send("POST /users", { body })).status, 400);
    bodyOf(await send("PUT /me", { body: ANN }), 401);
    bodyOf(await send("POST /v1/operations/nothing", { body: ANN }), 404);
  });
  return changed;
}

/** @param {Run} run @param {import("../cluster/harness.mjs").Need} passwordChanged */
function checkUsers({ place, send }, passwordChanged) {
  /** @type {{ id: string, token: string }} */
  let ann;
  /** @type {{ id: string, token: string }} */
  let bob;
  const signedIn = step([passwordChanged], async () => {
    ann = (await send("POST /login", { body: CHANGED })).body;
    bob = (await send("POST /users", { body: BOB })).body;
  });
  /** @param {string} token @param {string} pin */
  const noteOf = async (token, pin = MARK) => bodyOf(await send("POST /note/open", { token, body: { pin } })).text;
  const noted = check("objects, idempotency keys and requests belong to their user", [signedIn], async () => {
    const saved = await send("PUT /note", { token: ann.token, key: "1", body: { text: "Ann's", pin: MARK } });
    bodyOf(await send("PUT /note", { token: bob.token, key: "1", body: { text: "Bob's", pin: MARK } }));
    const notes = [await noteOf(ann.token), await noteOf(bob.token), await noteOf(ann.token, "0000")];
    assert.deepEqual(notes, ["Ann's", "Bob's", null]);
    const lookUp = `GET /v1/requests/${saved.headers.get("redoubt-request-id")}`;
    assert.deepEqual([(await send(lookUp, ann)).status, (await send(lookUp, bob)).status], [200, 404]);
  });
  check("tokens of an OpenID Connect provider sign users in", async () => {
    const [ada, again, ben] = [await idTokenOf("ada"), await idTokenOf("ada"), await idTokenOf("ben")];
    assert.match(bodyOf(await send("GET /me", { token: ada })).id, /^oidc~/);
    bodyOf(await send("PUT /note", { token: ada, body: { text: "Ada's", pin: MARK } }));
    assert.deepEqual([await noteOf(again), await noteOf(ben)], ["Ada's", null]);
  });
  check("a blocked user is refused, and another at the same address is served", [signedIn], async () => {
    await redoubtJson(place, ["hosts", "block", `user:${bob.id}`, "--reason", "a test"]);
    assert.deepEqual([(await send("GET /me", bob)).status, (await send("GET /me", ann)).status], [403, 200]);
    await redoubtJson(place, ["hosts", "unblock", `user:${bob.id}`]);
    bodyOf(await send("GET /me", bob));
  });
  check("a deleted account's token and password stop working", [signedIn], async () => {
    bodyOf(await send("DELETE /me", bob), 204);
    bodyOf(await send("GET /me", bob), 401);
    bodyOf(await send("POST /login", { body: BOB }), 401);
  });
  return check("tokens, passwords and digests work after a failover of the regulator", [noted], async () => {
    await killAndAwaitReplacement(
      place,
      (each) => each.component === "traffic-regulator" && each.role === "primary",
      90_000,
    );
    assert.equal(await noteOf(ann.token), "Ann's");
    assert.equal(bodyOf(await send("POST /login", { body: CHANGED })).id, ann.id);
  });
}

/** @param {Run} run @param {import("../cluster/harness.mjs").Need} secretsUsed */
function checkStorage({ place }, secretsUsed) {
  check("no password, PIN or token is in the data folder or a backup", [after([secretsUsed])], async () => {
    const file = join(place.data, "users.backup");
    await redoubtJson(place, ["backup", file]);
    const backup = gunzipSync(readFileSync(file));
    rmSync(file);
    assert.ok(
      backup.includes("secrets/user-key") && backup.includes(ANN.email),
      "the backup has the key and the users",
    );
    const secrets = [MARK, ...tokens];
    assert.ok(!secrets.some((each) => backup.includes(each)), "the backup holds a secret");
    const files = readdirSync(place.data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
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

/** The cluster is running, and removes files of its own. @param {string} file */
function readIfPresent(file) {
  try {
    return readFileSync(file);
  } catch (error) {
    if (error.code !== "ENOENT") throw error;
    return Buffer.alloc(0);
  }
}

const application = ["--app", join(projectRoot, "e2e/applications/members"), "--production"];
const issuer = ["--user-issuer", `${provider.issuer}=${provider.client.clientId}`];
afterAll(() => provider.stop());
const cluster = useCluster([...application, ...issuer, "--degree", "traffic-regulator=2"]);
const run = { place: cluster.place, send: sender(cluster.caller) };

checkFirstStart(cluster);
const passwordChanged = checkAccounts(run);
const secretsUsed = checkUsers(run, passwordChanged);
checkStorage(run, secretsUsed);
checkShutdown(cluster);
