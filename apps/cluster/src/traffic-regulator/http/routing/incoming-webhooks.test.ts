import { compileContract, type RouteVerification } from "@redoubt/application/internal";
import { expect, it } from "vitest";
import { z } from "zod";
import { MessageStream } from "../../../adapters/http/message-stream.ts";
import { signatureOf } from "../../../adapters/webhook/signatures.ts";
import { serveContract } from "../../../applications/served-contract.ts";
import { createHasher } from "../../../runtime/hasher.ts";
import { IncomingWebhooks, webhookBytesMax } from "./incoming-webhooks.ts";
import { findRoute } from "./routes.ts";

const SECRET = `whsec_${"A".repeat(32)}`;
const LONG = "7312450098765432101";
const event = z.object({
  items: z.array(z.object({ n: z.number() })).optional(),
  byName: z.record(z.string(), z.object({ n: z.number() })).nullish(),
  either: z.union([z.object({ a: z.literal(1), n: z.number() }), z.object({ a: z.literal(2) })]).optional(),
  strict: z.strictObject({}).optional(),
  all: z.unknown().optional(),
});
const hook = (secret: string, verify: Omit<RouteVerification, "secret">) => {
  const route = { method: "POST", path: `/${secret}`, verify: { secret, ...verify } } as const;
  return { title: "Event", input: event, output: z.null(), access: [], route };
};
const stripe = hook("stripe", { scheme: "stripe" });
const operations = {
  github: hook("github", { scheme: "github", identifyBy: "body" }),
  delivery: hook("delivery", { scheme: "github" }),
  svix: hook("svix", { scheme: "standard-webhooks" }),
  stripe: { ...stripe, input: z.object({ event }), route: { ...stripe.route, body: "event" } },
};
const compiled = compileContract({ name: "shop", title: "Shop", version: 1, objects: {}, operations });
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const served = serveContract({ contract: compiled.value, hash: "" }, createHasher());
const webhooks = new IncomingWebhooks(() => served);
const secrets = Object.keys(operations).map((name) => ({ name, secret: SECRET, until: null }));
webhooks.take({ kind: "webhookSecrets", version: 1, secrets });

/** Signs the body in every scheme. Returns what would be stored, or the refusal. */
function post(name: keyof typeof operations, body: string, more: Record<string, string> = {}) {
  const time = Math.floor(Date.now() / 1_000);
  const headers = Object.entries({
    Host: "shop",
    "Content-Type": "application/json",
    "Content-Length": body.length,
    "X-Hub-Signature-256": `sha256=${signatureOf("github", SECRET, "", body).toString("hex")}`,
    "Stripe-Signature": `t=${time},v1=${signatureOf("stripe", SECRET, `${time}.`, body).toString("hex")}`,
    "svix-id": "msg",
    "svix-timestamp": time,
    "svix-signature": `v1,${signatureOf("standard-webhooks", SECRET, `msg.${time}.`, body).toString("base64")}`,
    ...more,
  });
  const found = findRoute("POST", `/${name}`, served.routes);
  const limits = { headerBytesMax: 999, bodyBytesMax: 99 };
  const parser = new MessageStream({ limits, bodyBytesMaxOf: () => webhookBytesMax(found) });
  parser.push(
    Buffer.from([`POST /${name} HTTP/1.1`, ...headers.map((each) => each.join(": ")), "", body].join("\r\n")),
  );
  const parsed = parser.next();
  if (typeof parsed !== "object" || "name" in parsed || found.kind !== "own" || !found.route.verify)
    throw new Error("not a webhook");
  const result = webhooks.receive(found.route, found.route.verify, parsed, "");
  return JSON.parse("status" in result ? result.bodyText : result.inputText);
}

it.each([
  ["numbers", `[${LONG}, 0.10000000000000001, -1e999]`],
  ["duplicate keys", '{"a":{ },"a":[[],null,true,"]\\"\\ud800"]},"x":0'],
  ["depth", `${'[{"a":'.repeat(10_000)}0${"}]".repeat(10_000)}`],
  ["size", `"${"x".repeat(1_100_000)}"`],
])("has no limit on %s in dropped fields", (_, value) => {
  const item = `{"x":${value},"n":1}`;
  const { payload } = post("github", `{"items":[${item}],"byName":{"a":${item}}}`);
  expect(payload).toEqual({ items: [{ n: 1 }], byName: { a: { n: 1 } } });
});

it.each(["[1,]", "[01,1]", '["\\x",1]', "[1}", '{"a"}', '{"a":1,}', "{1:1}", "[[", "01", "tru", '"\\x"', ""])(
  "refuses %s in a dropped field",
  (value) => {
    expect(post("github", `{"x":${value}}`).status).toBe(400);
  },
);

it("applies the limits to what is kept, and names the field", () => {
  expect(post("github", `{"either":{"a":2,"n":${LONG}}}`).payload).toEqual({ either: { a: 2 } });
  expect(post("github", `{"either":{"a":1,"n":${LONG}}}`).detail).toContain("2^53-1 expected in /either/n");
  expect(post("stripe", `{"all":{"n":[${LONG}]}}`).detail).toContain("in /all/n/0");
  expect(post("github", '{"all":1,"all":2}').detail).toContain("duplicate key");
  expect(post("github", '{"strict":{"x":1}}').status).toBe(400);
  for (const length of [70_000, 1_100_000]) expect(post("github", `{"all":"${"x".repeat(length)}"}`).status).toBe(413);
  expect(post("github", "", { "Content-Length": "26214401" }).detail).toContain("exceed 26214400 bytes");
});

it("bounds the work of skipping", () => {
  expect(post("github", `{"x":[${"0,".repeat(1_000_001)}0]}`).payload).toEqual({});
  expect(post("github", `{"x":${"[".repeat(1_000_001)}`).status).toBe(413);
});

it("identifies events as the scheme and the route say", () => {
  const distinct = (...receipts: { id: string }[]) => new Set(receipts.map(({ id }) => id.toString())).size;
  const as = (id: string) => ({ "X-GitHub-Delivery": id });
  expect(distinct(post("svix", "{}"), post("svix", "{ }"))).toBe(1);
  expect(distinct(...['{"id":"a"}', '{"id":"a","x":1}', '{"id":"b"}'].map((body) => post("stripe", body)))).toBe(2);
  expect(distinct(post("github", "{}", as("1")), post("github", "{}", as("2")))).toBe(1);
  expect(distinct(...["1", "2", "1"].map((id) => post("delivery", "{}", as(id))))).toBe(2);
  expect(distinct(post("delivery", "{}", as("1")), post("delivery", "{ }", as("1")))).toBe(2);
  expect(post("delivery", "{}", as("1")).keepMs).toBe(30 * 86_400_000);
  expect(post("delivery", "{}").detail).toContain("X-GitHub-Delivery");
  expect(distinct(post("stripe", '{"id":1}'), post("stripe", '{"id":2}'))).toBe(2);
  expect(post("stripe", "{}")).toMatchObject({ status: 400, detail: expect.stringContaining("field id is required") });
});
