/** Plants marked values in sensitive fields and alert channels, and looks for them and their hashes in all that any role can read. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { hashesOfRequest, hashOfReply, hashOfVersion } from "../../apps/cluster/fixtures/plain-hashes.ts";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders } from "../applications/application-folders.ts";
import { type Caller, callUntilAnswered, type Json, send } from "../harness/http.ts";
import { check, step, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { setMailServer } from "../support/mail-server.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";
import { type Answer, ask, inputsOf, READS } from "./every-read.ts";
import { CHANNEL_ADDRESSES, CHANNEL_SECRETS, plantChannels } from "./marked-channels.ts";

const fromCluster = createRequire(join(projectRoot, "apps/cluster/package.json"));
const CLINIC = join(projectRoot, "e2e/applications/clinic");
const LIMIT_MS = 120_000;
const POLL_MS = 500;
const reason = "a test";
const roles = ["viewer", "operator", "reviewer", "approver", "admin", "auditor"] as const;

const ADA = {
  id: "ada",
  phone: "+999553810274",
  email: "zqvlovelace@example.org",
  address: { city: "Bonn", street: "Common Road" },
  contacts: [],
  allergies: { qzjpeanuts: 3 },
};
/** Her nested fields are sensitive too. */
const EVA = {
  id: "eva",
  phone: "+999557262951",
  email: "xkwgermain@example.org",
  address: { city: "Lyon", street: "Rue Jxqzmarked" },
  contacts: [{ relation: "sister", mobile: "+999556048317" }],
  allergies: { wvkpollens: 4 },
};
const APPROVER = { email: "paula@example.org", password: "correct horse battery" };
const RULE = "int(input.phone) > 1";
const WANTED_PHONE = "+999551937465";

const cluster = useStoppedCluster().with({ checkout: process.env.E2E_CHECKOUT });
const { api } = cluster;
const folders = new ApplicationFolders(CLINIC);
const alerts = await openWebhookReceiver();
const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Quotes its request, and the number in groups as well. */
const gateway = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  const grouped = /\d{12}/.exec(body)?.[0].replace(/\d{3}/g, "$& ");
  response.writeHead(400).end(`${grouped}is not a mobile number: ${body}`);
});
const mailServer = new (fromCluster("smtp-server").SMTPServer)({
  authOptional: true,
  disabledCommands: ["STARTTLS"],
  disableReverseLookup: true,
  closeTimeout: 100,
  onRcptTo: ({ address }: Json, _session: Json, refuse: Json) =>
    refuse(Object.assign(new Error(`<${address.toUpperCase()}> is greylisted`), { responseCode: 450 })),
}).on("error", () => undefined);
afterAll(async () => {
  await cluster.stop();
  for (const each of [gateway, mailServer, alerts]) each.close();
  folders.remove();
});

/** What must not be found, each with its description. */
const marks = new Map<string, string>();
const requestIds: string[] = [];
/** As a caller would compute them from a guess. */
const guessedNames: string[] = [];

const markHash = (what: string, hash: string): void => void marks.set(hash.slice(0, 16), `the hash of ${what}`);

function markValue(value: string): void {
  // The part that identifies somebody.
  marks.set(/\d{9}$|[a-z]{8,}/.exec(value.toLowerCase())?.[0] ?? value, value);
  for (const text of [value, JSON.stringify(value), JSON.stringify([value])]) markHash(text, sha256(text));
}

async function call(caller: Caller, operation: string, input: object, client = "") {
  const reply = await callUntilAnswered(caller, operation, input, { deadlineMs: LIMIT_MS });
  const requestId = String(reply.headers["redoubt-request-id"]);
  for (const [what, hash] of Object.entries(hashesOfRequest(client, requestId, operation, input)))
    markHash(`the ${what} of ${operation}`, hash);
  // A caller that is blocked gets no ID.
  if (/^[0-9a-f]{64}$/.test(requestId)) requestIds.push(requestId);
  return reply;
}

async function plant(patient: typeof ADA | typeof EVA, localAddress: string): Promise<void> {
  const { id, phone, email } = patient;
  for (const value of [phone, email, WANTED_PHONE, ...Object.keys(patient.allergies)]) markValue(value);
  guessedNames.push(`$unique/patient.phone/${sha256(JSON.stringify([phone])).slice(0, 40)}`);
  expect((await call(cluster.caller, "admit", patient)).status).toBe(200);
  const object = `patient/${id}`;
  const stored = async () => (await api.state.show.query({ object })).versions[0];
  const { epoch, requestId } = await until(object, LIMIT_MS, stored, POLL_MS);
  markHash(`${object}, its C1`, hashOfVersion(object, patient, epoch, requestId));
  const { json } = await call(cluster.caller, "find", { term: phone, email });
  expect(json).toEqual({ found: phone, count: 1 });
  markHash("a reply", hashOfReply(json));
  for (const name of ["sms", "letter"]) {
    const hasFailed = async () => {
      const { deliveries } = await api.effects.deliveries.query({ name, state: name === "sms" ? "failed" : "pending" });
      return deliveries.filter(({ error }) => error).length === guessedNames.length;
    };
    await until(`the refusal of the ${name}`, LIMIT_MS, hasFailed, POLL_MS);
  }
  expect((await call(cluster.caller, "admit", { ...patient, id: "twin" })).status).toBe(409);
  const allergies = Object.fromEntries(Object.keys(patient.allergies).map((name) => [name, Number(phone)]));
  expect((await call(cluster.caller, "admit", { ...patient, allergies })).status).toBe(400);
  const client = `attacker-of-${id}`;
  const attacker = await cluster.addClient(client, localAddress);
  for (const operation of ["change-and-throw", "change-wrongly"])
    expect((await call(attacker, operation, { id, phone: WANTED_PHONE }, client)).status).toBeGreaterThan(400);
  await until("the quarantine", LIMIT_MS, () => api.quarantine.item.query({ requestId: requestIds.at(-1) ?? "" }));
}

const tokens = new Map<string, Caller>();

const session = step(async () => {
  const { link } = await api.people.invite.mutate({
    email: APPROVER.email,
    name: "Paula",
    role: "approver",
    forMs: 3_600_000,
  });
  const { origin, hash } = new URL(link);
  const post = (path: string, body: object) =>
    send({ url: origin, key: "" }, `/api/auth/${path}`, {
      body: JSON.stringify(body),
      headers: { origin },
      limitMs: LIMIT_MS,
    });
  expect((await post("reset-password", { token: hash.slice(1), newPassword: APPROVER.password })).status).toBe(200);
  const { headers } = await post("sign-in/email", APPROVER);
  return { origin, cookie: (headers["set-cookie"] ?? []).map((each) => each.split(";")[0]).join("; ") };
});

/** No API token has this role. A session's token lasts five minutes. */
async function renewApprover(): Promise<void> {
  const { origin, cookie } = await session();
  const { json, text } = await send({ url: origin, key: "" }, "/api/auth/token", {
    method: "GET",
    headers: { cookie },
  });
  tokens.set("approver", { ...as("admin"), key: json?.token ?? expect.fail(text) });
}

const planted = step(async () => {
  await cluster.start(["--app", CLINIC, "--production"]);
  const servers = [gateway.listen(0, "127.0.0.1"), mailServer.listen(0, "127.0.0.1")];
  await Promise.all(servers.map((server) => once(server, "listening")));
  const [http, smtp] = servers.map((server) => server.address().port);
  await setMailServer(cluster, smtp);
  await api.effects.setMail.mutate({ name: "letter", from: null, domains: ["*"] });
  await api.effects.setWebhook.mutate({ name: "sms", address: `http://127.0.0.1:${http}/sms` });
  await api.effects.setCall.mutate({ name: "carrier", address: `http://127.0.0.1:${http}/carrier`, secret: null });
  await cluster.subscribe(alerts);
  for (const client of ["to-block", "to-unblock"]) await cluster.addClient(client);
  await api.blocks.block.mutate({ host: "to-unblock", reason });
  for (const role of roles.filter((each) => each !== "approver")) {
    const { token } = await api.tokens.create.mutate({ name: role, role });
    tokens.set(role, { url: `http://127.0.0.1:${cluster.portBase + 2}`, key: token });
  }
  for (const mark of Object.values({ ...CHANNEL_SECRETS, ...CHANNEL_ADDRESSES })) marks.set(mark, mark);
  await plantChannels(cluster, as("admin"));
  await plant(ADA, "127.0.0.61");
});

const as = (role: string): Caller => tokens.get(role) ?? expect.fail(`no token of ${role}`);

/** Inputs for everything that has been planted. A procedure gets those that it accepts. */
async function candidates(): Promise<object[]> {
  const { id } = await api.repairs.plan.mutate({ selection: { requestIds: requestIds.slice(0, 1) } });
  await until("the plan", LIMIT_MS, async () => (await api.repairs.show.query({ id })).state === "planned", POLL_MS);
  const { id: check } = await api.history.check.mutate({});
  const { versions } = await api.state.versions.query({ limit: 500 });
  const { changes } = await api.history.search.query({ limit: 500 });
  const { feed, start } = await ask(as("admin"), "history.openFeed", { reason }).then(({ value }) => value);
  const { value: dump } = await ask(as("admin"), "data.export", { format: "jsonl" });
  const { value: verification } = await ask(as("admin"), "data.verify", {});
  const { backtestId } = await api.rules.backtest.mutate({ expression: RULE });
  const { current: hash } = await api.applications.status.query();
  const servers = (await cluster.servers()).map(({ name }) => name);
  const incidents = await api.incidents.groups.query({});
  const at = new Date().toISOString();
  return [
    { limit: 50, reads: true },
    { limit: 200 },
    { id },
    { id: check },
    { id: verification.id },
    { id: dump.id, type: "patient", after: "" },
    { feed, cursor: start },
    { hash },
    ...requestIds.map((requestId) => ({ idPrefix: requestId.slice(0, 8) })),
    ...["$count/", "$unique/", "$unique/patient.phone/"].map((prefix) => ({ prefix })),
    ...versions.map(({ object, number, c1 }) => ({ object, number, c1, at })),
    ...changes.map(({ position }) => ({ position })),
    ...[...requestIds, ...changes.map(({ requestId }) => requestId)].map((requestId) => ({ requestId, reads: true })),
    ...["sms", "letter", "carrier"].flatMap((name) =>
      ["pending", "failed"].map((state) => ({ name, state, action: "retry" })),
    ),
    ...servers.map((name) => ({ name })),
    ...servers.map((name) => ({ name, kind: "server" })),
    ...["block", "unblock"].map((verb) => ({ host: `to-${verb}`, verb })),
    ...(await api.jobs.list.query()).map(({ id }) => ({ id })),
    { backtestId, expression: RULE, email: APPROVER.email, role: "viewer" },
    { component: "state-replica", unit: "count", target: 5 },
    { selection: { objects: versions.flatMap(({ object }) => (object.startsWith("patient/") ? object : [])) } },
    { changeId: "none", drillId: "none", jobId: "none" },
    ...incidents.map(({ incidentId }) => ({ incidentId })),
    ...["L1", "L2", "L3"].map((log) => ({ log })),
    ...["signature", "cause", "request"].map((by) => ({ by })),
    { decision: "release", rerun: true, insist: true, requestIds: requestIds.slice(-1) },
  ].map((each) => ({ ...each, reason }));
}

/** They are audited, and return values. */
const AUDITED = ["state.value", "history.change", "history.object", "repairs.values", "quarantine.payload"];

/** This cluster changes no degree, runs no drill, reviews and erases nothing, and has no mailbox or tour. */
const WITHOUT_SUBJECT = [
  "degrees.rollback",
  "drills.result",
  "erasures.show",
  "quarantine.job",
  "senders.mailbox",
  "tour.show",
];

async function liveEvents({ url, key }: Caller): Promise<string> {
  const options = { path: "/live", addTrailingSlash: false, auth: { after: 0 }, transports: ["websocket"] };
  const socket = fromCluster("socket.io-client").io(url, {
    ...options,
    extraHeaders: { authorization: `Bearer ${key}` },
  });
  const events: Json[] = [];
  socket.on("event", (event: Json) => events.push(event));
  const isLast = ({ kind, requestId }: Json): boolean => kind === "quarantine.added" && requestId === requestIds.at(-1);
  await until("the live events", LIMIT_MS, () => events.some(isLast)).finally(() => socket.close());
  return JSON.stringify(events);
}

function leaksIn(place: string, text: string): string[] {
  const plain = text.toLowerCase().replace(/(?<=\d) (?=\d)/g, "");
  const showsAddresses = /^(subscriptions\.\w+|senders\.show|incidents\.activity) as admin$/.test(place);
  const allowed = showsAddresses ? Object.values(CHANNEL_ADDRESSES) : [];
  return [...marks].flatMap(([mark, what]) =>
    plain.includes(mark) && !allowed.includes(mark) ? [`${place}: ${what}`] : [],
  );
}

async function expectNoLeak(): Promise<string> {
  const inputs = await candidates();
  const answers: Answer[] = [];
  const leaks: string[] = [];
  const take = (role: string, answer: Answer): Answer => {
    answers.push(answer);
    leaks.push(...leaksIn(`${answer.path} as ${role}`, answer.text));
    return answer;
  };
  for (const role of roles) {
    if (role === "approver") await renewApprover();
    for (const path of [...AUDITED, ...READS])
      for (const input of inputsOf(path, inputs))
        if (take(role, await ask(as(role), path, input)).status === 403) break;
    leaks.push(...leaksIn(`the live feed as ${role}`, await liveEvents(as(role))));
  }
  take("reviewer", await ask(as("reviewer"), "quarantine.replay", { requestId: requestIds.at(-1) }));
  take("auditor", await ask(as("auditor"), "audit.export", { format: "csv" }));
  leaks.push(...leaksIn("an alert", JSON.stringify(alerts.received)));
  const logs = join(cluster.data, "logs");
  for (const file of readdirSync(logs))
    leaks.push(
      ...leaksIn(file, readFileSync(join(logs, file), "utf8")).filter((leak) => !leak.includes("the hash of")),
    );
  expect.soft([...new Set(leaks)]).toEqual([]);
  const answered = new Set(answers.flatMap(({ path, status }) => (status === 200 ? [path] : [])));
  const expected = [...AUDITED, "quarantine.replay", ...READS].filter((path) => !WITHOUT_SUBJECT.includes(path));
  expect(
    expected.filter((path) => !answered.has(path)),
    "procedures without an answer",
  ).toEqual([]);
  return `${answers.length} calls of ${answered.size} procedures, ${marks.size} marks`;
}

check("no role finds a sensitive value or its hash", [planted], expectNoLeak);

check("a guessed value cannot be confirmed", [planted], async () => {
  for (const object of guessedNames) {
    expect((await ask(as("viewer"), "state.show", { object })).status).toBe(404);
    expect((await ask(as("viewer"), "state.list", { prefix: object.slice(0, -38) })).value).toEqual([]);
    expect((await ask(as("viewer"), "history.search", { filter: { object } })).value.changes).toEqual([]);
  }
});

check("what is shown instead still leads to its object, its payload and its signature", [planted], async () => {
  const { versions } = await api.state.versions.query({ requestId: requestIds[0] });
  const { object, number, c1 } = versions.find((each) => each.object.startsWith("$unique/")) ?? expect.fail();
  expect((await api.state.value.mutate({ object, number, c1, unmask: true, reason })).text).toContain("ada");
  const { payloadKey, requestId } = await api.quarantine.item.query({ requestId: requestIds[4] ?? "" });
  expect((await api.quarantine.list.query({ payloadKey })).items).toMatchObject([{ requestId }]);
  const { signatureId } = (await api.signatures.list.query()).find(({ kind }) => kind === "exact") ?? expect.fail();
  expect(await api.signatures.remove.mutate({ signatureId, reason })).toEqual({ signatureId });
  const { deliveries } = await api.effects.deliveries.query({ name: "sms", state: "failed" });
  expect(deliveries[0]?.error).toMatch(/^400 .* is not a mobile number/);
});

check("an unmasking shows the value, and is audited", [planted], async () => {
  const input = { object: "patient/ada", at: new Date().toISOString(), unmask: true, reason: "ticket 4711" };
  expect(leaksIn("it", (await ask(as("reviewer"), "history.object", input)).text)).toContain(`it: ${ADA.phone}`);
  expect((await ask(as("auditor"), "audit.list", {})).text).toContain(input.reason);
});

check("nested fields are masked too, and their neighbours are not", [planted], async () => {
  const paths = '"email", "address.street", "contacts[].mobile"]';
  await cluster.redoubt(
    "app",
    "deploy",
    folders.make(2, [{ file: "contract.ts", from: '"phone", "email"]', to: `"phone", ${paths}` }]),
    "--trial",
    "0",
  );
  for (const value of [EVA.address.street, ...EVA.contacts.map(({ mobile }) => mobile)]) markValue(value);
  await plant(EVA, "127.0.0.62");
  const { text } = await api.history.object.mutate({ object: "patient/eva", at: new Date().toISOString(), reason });
  expect(JSON.parse(text)).toMatchObject({ address: { city: "Lyon" }, contacts: [{ relation: "sister" }] });
  return expectNoLeak();
});
