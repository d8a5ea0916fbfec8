/** The manager's side of effects, over the real outbox operations in a test kit and a webhook receiver on loopback. */
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ContractDefinition, must, type Transaction } from "@redoubt/application";
import { TestKit } from "@redoubt/application/test";
import { type MailMessage, type Outcome, Pacer } from "@redoubt/delivery";
import type { ServerHealthMessage, SystemRequestMessage } from "@redoubt/shared";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type HttpRequest, openHttpReceiver } from "../../../../../tooling/test/http-receiver.ts";
import { deferred } from "../../adapters/testing/wait.ts";
import { deriveUserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import { Effects } from "./effects.ts";
import type { SystemReply } from "./system-requests.ts";

const HOUR_MS = 3_600_000;
const contract: ContractDefinition = {
  name: "shop",
  title: "Shop",
  version: 1,
  objects: {},
  effects: {
    mail: { kind: "mail" },
    hook: { kind: "webhook", payload: z.unknown() },
    job: { kind: "operation", operation: "emit" },
  },
  operations: {
    emit: {
      title: "Emit",
      input: z.object({ name: z.string(), payload: z.unknown(), at: z.int() }),
      output: z.null(),
      access: [],
      effects: { mail: { max: 1 }, hook: { max: 1 }, job: { max: 1 } },
    },
  },
};
type Emitted = { name: string; payload: unknown; at: number };
const execution = {
  emit(transaction: Transaction<ContractDefinition>, { name, payload, at }: Emitted) {
    transaction.emit(name, payload, { at });
    return null;
  },
};
const acceptance = {
  emit: { accept: must<{ effects: readonly unknown[] }>("one", ({ effects }) => effects.length === 1) },
};
const MAIL = { to: "ada@Example.org", subject: "Hello", text: "" };
const JOB = { name: "", payload: null, at: 0 };
const problem = (status: number, outcome: SystemReply["outcome"]): SystemReply => ({
  status,
  outcome,
  bodyText: '{"title":"No"}',
});

class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), "redoubt-effects-"));
  readonly kit = new TestKit({ contract, execution, acceptance });
  readonly requests: SystemRequestMessage[] = [];
  readonly incidents = new Set<string>();
  readonly sendMail = vi.fn(async (_mail: MailMessage): Promise<Outcome> => ({ kind: "sent", reply: "250" }));
  /** Answers in the place of the kit. */
  intercept: (request: SystemRequestMessage) => SystemReply | undefined = () => undefined;
  #notifications = 0;
  #queue = Promise.resolve();
  readonly effects = new Effects({
    secretsFolder: this.folder,
    incidents: {
      report: async ({ key }) => void this.incidents.add(key),
      close: async (key) => void this.incidents.delete(key),
    },
    sendMail: this.sendMail,
    pacer: new Pacer(),
    codeMails: { readKeys: () => deriveUserKeys("the key of this test") },
    send: (request) => {
      this.#queue = this.#queue.then(() => this.#answer(request));
    },
    refused: () => [],
    sendSecrets: () => undefined,
    versions: () => ["first"],
    contractOf: () => this.kit.contract,
  });

  async #answer(request: SystemRequestMessage): Promise<void> {
    this.requests.push(request);
    const run = async (): Promise<SystemReply> => {
      const { outcome, reply } = await this.kit.run(request.operation, JSON.parse(request.inputText));
      expect(outcome).toEqual({ pass: true });
      return { status: reply.status, bodyText: JSON.stringify(reply.body), outcome: "replied" };
    };
    this.effects.take({ kind: "systemReply", query: request.query, ...(this.intercept(request) ?? (await run())) });
  }

  async report(incarnation = "1"): Promise<void> {
    const counters = { effectNotifications: this.#notifications };
    this.effects.takeHealth({
      server: "regulator",
      incarnation,
      ready: true,
      counters,
    } as unknown as ServerHealthMessage);
    await pass(0);
  }

  async emit(name: string, payload: unknown, { at = Date.now(), isNotified = true } = {}): Promise<void> {
    this.#queue = this.#queue.then(async () => void (await this.kit.run("emit", { name, payload, at })));
    await this.#queue;
    const number = ++this.#notifications;
    if (isNotified) this.effects.take({ kind: "effectsEmitted", names: [name], number });
    await pass(0);
  }

  async deliveries(name: string, state: "pending" | "failed") {
    return (await this.effects.list(name, state)).deliveries;
  }
}

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
let cluster: Cluster;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
  cluster = new Cluster();
  cluster.effects.open();
  cluster.effects.setMail("mail", null, ["example.org"]);
  await cluster.report();
});
afterEach(() => {
  cluster.effects.close();
  vi.useRealTimers();
  rmSync(cluster.folder, { recursive: true });
});

it("makes no request while the outbox is empty, and delivers nothing before its time", async () => {
  const before = cluster.requests.length;
  await pass(24 * HOUR_MS);
  await cluster.report();
  expect(cluster.requests).toHaveLength(before);
  await cluster.emit("mail", MAIL, { at: Date.now() + 5 * HOUR_MS });
  await pass(5 * HOUR_MS - 1);
  expect(cluster.sendMail).not.toHaveBeenCalled();
  await pass(1);
  expect(cluster.sendMail).toHaveBeenCalledOnce();
  expect(cluster.kit.effects()).toEqual([]);
});

it("notices a lost notification by the next health report", async () => {
  await cluster.emit("mail", MAIL, { isNotified: false });
  await cluster.emit("hook", 1);
  expect(cluster.sendMail).not.toHaveBeenCalled();
  await cluster.report();
  expect(cluster.sendMail).toHaveBeenCalledOnce();
});

it("retries with one key for more than a day, then fails visibly until an operator retries", async () => {
  cluster.sendMail.mockResolvedValue({ kind: "retry", reply: "451 later" });
  await cluster.emit("mail", MAIL);
  await pass(27 * HOUR_MS);
  expect([...cluster.incidents]).toEqual(["effects-undelivered:delayed:mail"]);
  await pass(48 * HOUR_MS);
  expect(await cluster.deliveries("mail", "failed")).toMatchObject([{ attempts: 12, error: "451 later" }]);
  expect([...cluster.incidents]).toEqual(["effects-undelivered:failed:mail"]);
  cluster.sendMail.mockResolvedValue({ kind: "sent", reply: "250" });
  expect(await cluster.effects.retry({ name: "mail" })).toEqual({ count: 1, isComplete: true });
  await pass(0);
  expect(cluster.sendMail).toHaveBeenCalledTimes(13);
  expect(new Set(cluster.sendMail.mock.calls.map(([{ id }]) => id)).size).toBe(1);
  expect([cluster.kit.effects(), [...cluster.incidents]]).toEqual([[], []]);
});

it("counts no attempt while the destination throttles, and leaves deferred deliveries as they are", async () => {
  const throttled = { kind: "retry", reply: "432 4.3.2", afterMs: 10_000, isThrottled: true } as const;
  cluster.sendMail.mockImplementation(async ({ to }) =>
    to === MAIL.to ? throttled : { ...throttled, isDeferred: true },
  );
  await cluster.emit("mail", MAIL);
  await cluster.emit("mail", { ...MAIL, to: "bob@example.org" });
  await pass(300_000);
  expect(mailsTo(MAIL.to)).toBe(31);
  expect(await cluster.deliveries("mail", "pending")).toMatchObject([
    { attempts: 0, error: null },
    { attempts: 0, error: "432 4.3.2" },
  ]);
  expect([...cluster.incidents]).toEqual([]);
  cluster.sendMail.mockResolvedValue({ kind: "sent", reply: "250" });
  await pass(10_000);
  expect(cluster.kit.effects()).toEqual([]);
});

it("does not resend a delivery whose success could not be recorded", async () => {
  cluster.intercept = ({ operation }) => (operation === "$outbox-record" ? problem(503, "open") : undefined);
  await cluster.emit("mail", MAIL);
  await pass(60_000);
  expect(cluster.effects.show()[0]?.problem).toBe("The outbox is unavailable: 503 No");
  cluster.intercept = () => undefined;
  await pass(30_000);
  expect(cluster.sendMail).toHaveBeenCalledOnce();
  expect(cluster.effects.show()[0]).toMatchObject({ name: "mail", pending: 0, problem: null });
});

it("keeps mail to other domains, and retries or discards more than one page of it", async () => {
  for (let count = 0; count < 40; count++) await cluster.emit("mail", { ...MAIL, to: "eve@example.org.example.com" });
  const page = await cluster.effects.list("mail", "failed");
  expect(page.deliveries[0]?.error).toBe("The recipient's domain example.org.example.com is not allowed for mail.");
  expect((await cluster.effects.list("mail", "failed", page.next ?? "")).deliveries).toHaveLength(8);
  expect(await cluster.effects.retry({ name: "mail" })).toEqual({ count: 40, isComplete: true });
  await pass(0);
  await expect(cluster.effects.discard({ name: "hook", id: page.deliveries[0]?.id })).rejects.toThrow("no delivery");
  expect(await cluster.effects.discard({ name: "mail" })).toEqual({ count: 40, isComplete: true });
  expect([cluster.kit.effects(), cluster.sendMail.mock.calls]).toEqual([[], []]);
});

it("delivers other effects while one destination hangs", async () => {
  cluster.sendMail.mockReturnValue(new Promise(() => undefined));
  cluster.intercept = ({ operation }) => (operation === "emit" ? problem(422, "replied") : undefined);
  await cluster.emit("mail", MAIL);
  await cluster.emit("job", JOB);
  expect(cluster.kit.effects()).toMatchObject([{ name: "mail" }]);
});

/** Makes mail to `stuck…` hang until the returned function is called. */
function hangForStuck(): () => void {
  const [released, release] = deferred();
  cluster.sendMail.mockImplementation(async ({ to }) => {
    if (to.startsWith("stuck")) await released;
    return { kind: "sent", reply: "250" };
  });
  return release;
}
const mailsTo = (address: string): number => cluster.sendMail.mock.calls.filter(([{ to }]) => to === address).length;

it("sends other mail while one recipient hangs, reports that, and sends the slow mail only once", async () => {
  const release = hangForStuck();
  await cluster.emit("mail", { ...MAIL, to: "stuck@example.org" });
  await cluster.emit("mail", MAIL);
  await pass(5_000);
  expect([mailsTo(MAIL.to), [...cluster.incidents]]).toEqual([1, []]);
  await pass(55_000);
  await cluster.emit("mail", MAIL);
  expect([mailsTo(MAIL.to), [...cluster.incidents]]).toEqual([2, ["effects-undelivered:stalled:mail"]]);
  release();
  await pass(0);
  expect([mailsTo("stuck@example.org"), cluster.kit.effects(), [...cluster.incidents]]).toEqual([1, [], []]);
});

it.each([
  ["one recipient", () => "stuck@example.org", 80, 15_000],
  ["more recipients than one page lists", (count: number) => `stuck${count}@example.org`, 40, 30_000],
])("sends other mail while many mails to %s hang", async (_, recipient, total, delayMs) => {
  const release = hangForStuck();
  for (let count = 0; count < total; count++) await cluster.emit("mail", { ...MAIL, to: recipient(count) });
  await pass(1);
  await cluster.emit("mail", MAIL);
  await pass(delayMs);
  expect(mailsTo(MAIL.to)).toBe(1);
  release();
  await pass(60_000);
  expect([cluster.sendMail.mock.calls.length, cluster.kit.effects()]).toEqual([total + 1, []]);
});

it("sends to the addresses that alerts accept, and keeps them within the allowed domains", async () => {
  cluster.effects.setMail("mail", null, ["example.org", "bücher.example", "xn--p1ai.example"]);
  const allowed = ["ada@Bücher.example", "ada@xn--bcher-kva.example", "jörg@рф.example", "r&d@example.org"];
  const routed = ["eve%other.example@example.org", "other.example!eve@example.org", '"eve@other.example"@example.org'];
  for (const to of [...allowed, ...routed]) await cluster.emit("mail", { to, subject: "Two\nlines", text: "" });
  expect(cluster.sendMail.mock.calls.map(([{ to }]) => to)).toEqual(allowed);
  expect(await cluster.deliveries("mail", "failed")).toHaveLength(routed.length);
});

it("gives a scheduled operation a new key only after the one before was closed", async () => {
  const answers = [problem(504, "open"), problem(500, "open"), problem(500, "closed"), problem(410, "open")];
  cluster.intercept = ({ operation }) => (operation === "emit" ? answers.shift() : undefined);
  await cluster.emit("job", JOB);
  await pass(HOUR_MS);
  const [{ id } = { id: "" }] = await cluster.deliveries("job", "failed");
  await cluster.effects.retry({ name: "job", id });
  await pass(0);
  const runs = cluster.requests.filter(({ principal }) => principal === "system:scheduler");
  expect(runs.map(({ key }) => key)).toEqual([id, id, id, `${id}-1`]);
  expect(cluster.kit.effects()).toEqual([]);
});

it("keeps history from retention only for a failed scheduled operation that may have run", async () => {
  const job = async () => (await cluster.effects.keysNeeded()).find(({ name }) => name === "job")?.from;
  const fail = async (answer: SystemReply) => {
    cluster.intercept = ({ operation }) => (operation === "emit" ? answer : undefined);
    await cluster.emit("job", JOB);
    await pass(HOUR_MS);
  };
  await cluster.emit("mail", MAIL);
  await fail(problem(403, "closed"));
  expect(await cluster.deliveries("job", "failed")).toMatchObject([{ error: "403 No" }]);
  expect(await cluster.effects.keysNeeded()).toEqual([]);
  await fail(problem(404, "open"));
  const unsure = (await cluster.deliveries("job", "failed")).at(-1);
  expect(await job()).toBe(Date.parse(unsure?.emittedAt ?? ""));
  await cluster.effects.discard({ name: "job", id: unsure?.id });
  await pass(0);
  expect(await job()).toBeUndefined();
});

it("does not run a scheduled operation early on an operator's retry", async () => {
  await cluster.emit("job", JOB, { at: Date.now() + HOUR_MS });
  const [{ id } = { id: "" }] = await cluster.deliveries("job", "pending");
  await expect(cluster.effects.retry({ name: "job", id })).rejects.toThrow("has not been attempted yet");
});

it("signs webhooks with the new and the previous secret for a day after a rotation", async () => {
  let arrive: (request: HttpRequest) => void = () => undefined;
  const receiver = await openHttpReceiver((request) => {
    arrive(request);
    return 204;
  });
  onTestFinished(() => receiver.close());
  const post = async () => {
    const arrived = new Promise<HttpRequest>((resolve) => {
      arrive = resolve;
    });
    await cluster.emit("hook", { text: "ä" });
    const { headers, body } = await arrived;
    await vi.waitFor(() => expect(cluster.kit.effects()).toEqual([]), 10_000);
    expect(JSON.parse(body)).toEqual({ type: "hook", timestamp: "1970-01-01T00:00:00.000Z", data: { text: "ä" } });
    const sign = (secret: string | null) =>
      createHmac("sha256", Buffer.from(secret?.slice(6) ?? "", "base64"))
        .update(`${headers["webhook-id"]}.${headers["webhook-timestamp"]}.${body}`)
        .digest("base64");
    return { signatures: headers["webhook-signature"], sign };
  };
  const first = cluster.effects.setWebhook("hook", "http://127.0.0.1:1/unused").secret;
  expect(cluster.effects.setWebhook("hook", `${receiver.url}/token`)).toEqual({ secret: null });
  expect(JSON.stringify(cluster.effects.show())).not.toMatch(/token|whsec/);
  const second = cluster.effects.rotateSecret("hook").secret;
  const during = await post();
  expect(during.signatures).toBe(`v1,${during.sign(second)} v1,${during.sign(first)}`);
  vi.setSystemTime(Date.now() + 24 * HOUR_MS);
  const after = await post();
  expect(after.signatures).toBe(`v1,${after.sign(second)}`);
});

it("holds back every webhook to a receiver that has answered 429 with Retry-After", async () => {
  const answer = vi.fn(() => [429, "", { "retry-after": "600" }] as const);
  const receiver = await openHttpReceiver(answer);
  onTestFinished(() => receiver.close());
  cluster.effects.setWebhook("hook", receiver.url);
  await cluster.emit("hook", 1);
  const throttled = { attempts: 0, error: "429 Too Many Requests" };
  await vi.waitFor(async () => expect(await cluster.deliveries("hook", "pending")).toMatchObject([throttled]), 10_000);
  await cluster.emit("hook", 2);
  await pass(300_000);
  expect(await cluster.deliveries("hook", "pending")).toMatchObject([{ attempts: 0, error: null }, throttled]);
  expect([answer.mock.calls.length, cluster.effects.show()[1]?.problem, [...cluster.incidents]]).toEqual([1, null, []]);
});

it("keeps deliveries, and the file as it is, while the destinations cannot be read", async () => {
  writeFileSync(join(cluster.folder, "effects.json"), '{"mail":{"kind":"mail"}}');
  await cluster.emit("mail", MAIL);
  expect((await cluster.deliveries("mail", "pending"))[0]?.error).toMatch(
    /^secrets\/effects.json is invalid: mail.from/,
  );
  expect(() => cluster.effects.setMail("mail", null, ["*"])).toThrow("is invalid");
});
