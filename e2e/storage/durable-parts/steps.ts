/** What the rows of both tables do: damage a part, and observe the cluster as an operator and a client do. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readdirSync, rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { startCommand } from "../../harness/command.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../../support/webhook-receiver.mjs";
import { balance } from "../../load/bank.mjs";
import { type Caller, callUntilAnswered } from "../../cluster/http.mjs";
import { type Place, projectRoot, until } from "../../cluster/place.mjs";
import { addSubscription, administer, incidents, verifySubscription } from "../../cluster/scenes.mjs";

export const LIMIT_MS = 120_000;
export const POLL_MS = 500;
const CUSTOMER = 7;

export const DAMAGES = ["removed", "emptied", "duplicated", "rolled back"] as const;
export type Damage = (typeof DAMAGES)[number];

export async function run({ data }: Place, ...args: string[]): Promise<{ code: number | null; text: string }> {
  const program = join(projectRoot, "apps/cli/bin/redoubt.mjs");
  const { code, stdout, stderr } = await startCommand([process.execPath, program, ...args, "--data", data], {}).ended;
  return { code, text: stdout + stderr };
}

export async function succeed(place: Place, ...args: string[]): Promise<string> {
  const { code, text } = await run(place, ...args);
  expect(code, text).toBe(0);
  return text;
}

export async function fail(place: Place, reason: RegExp, ...args: string[]): Promise<void> {
  expect(await run(place, ...args)).toEqual({ code: 1, text: expect.stringMatching(reason) });
}

/** Keeps owners and modes. */
export function replace(path: string, source: string): void {
  rmSync(path, { recursive: true, force: true });
  execFileSync("cp", ["-a", source, path]);
}

/** @param sources another's part, and an older copy of this one */
export function damage(path: string, kind: Damage, sources: { other: string; older: string }): void {
  if (kind === "removed") rmSync(path, { recursive: true });
  else if (kind !== "emptied") replace(path, kind === "duplicated" ? sources.other : sources.older);
  else if (statSync(path).isFile()) truncateSync(path);
  else for (const entry of readdirSync(path)) rmSync(join(path, entry), { recursive: true });
}

export const healthy = (place: Place): Promise<unknown> =>
  until(
    "a healthy cluster",
    LIMIT_MS,
    async () => {
      const { state, problems } = await administer(place, "monitoring.check", null, "GET");
      if (state !== "ok") throw new Error(problems.join("; "));
      return true;
    },
    POLL_MS,
  );

/** The next refusal raises a new alert only after the last one's incident is closed. */
export const resolved = (place: Place, title: RegExp): Promise<unknown> =>
  until(
    `the end of the incident ${title}`,
    LIMIT_MS,
    async () =>
      (await incidents(place)).some((incident) => title.test(incident.title) && incident.closedAt === null)
        ? undefined
        : true,
    POLL_MS,
  );

export class Subscriber {
  readonly receiver: WebhookReceiver;
  #read = 0;

  private constructor(receiver: WebhookReceiver) {
    this.receiver = receiver;
  }

  static async open(place: Place): Promise<Subscriber> {
    const receiver = await openWebhookReceiver();
    const { subscriptionId } = await addSubscription(place, receiver.url);
    const code = await until("the code", LIMIT_MS, async () => receiver.received[0]?.code);
    await verifySubscription(place, subscriptionId, code);
    return new Subscriber(receiver);
  }

  /** Later waits ignore what has arrived so far. */
  forget(): void {
    this.#read = this.receiver.received.length;
  }

  alerted(about: RegExp, severity: "warning" | "critical" = "critical"): Promise<unknown> {
    return until(`an alert about ${about}`, LIMIT_MS, async () =>
      this.receiver.received
        .slice(this.#read)
        .find(
          ({ subject, text, isSigned }) => isSigned && subject.startsWith(`[${severity}`) && about.test(subject + text),
        ),
    );
  }
}

/** Counts acknowledged deposits, and checks the balance after each. */
export class Account {
  readonly #caller: Caller;
  #checking: number | undefined;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  async deposit(): Promise<void> {
    const input = { customer: CUSTOMER, account: "checking", amount: 1 };
    const options = { idempotencyKey: randomUUID(), deadlineMs: LIMIT_MS };
    const reply = await callUntilAnswered(this.#caller, "deposit", input, options);
    expect(reply.status, reply.text).toBe(200);
    const { checking } = await balance(this.#caller, CUSTOMER);
    if (this.#checking !== undefined) expect(checking).toBe(this.#checking + 1);
    this.#checking = checking;
  }
}
