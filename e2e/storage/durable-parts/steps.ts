/** What the rows of both tables do: damage a part, and observe the cluster as an operator and a client do. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readdirSync, rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { until } from "../../harness/wait.ts";
import { balance } from "../../load/bank.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../../support/webhook-receiver.ts";

export const LIMIT_MS = 120_000;
export const POLL_MS = 500;
const CUSTOMER = 7;

export const DAMAGES = ["removed", "emptied", "duplicated", "rolled back"] as const;
export type Damage = (typeof DAMAGES)[number];

async function run(cluster: LocalCluster, ...args: string[]): Promise<{ code: number | null; text: string }> {
  const { code, stdout, stderr } = await cluster.command(args);
  return { code, text: stdout + stderr };
}

export async function succeed(cluster: LocalCluster, ...args: string[]): Promise<string> {
  const { code, text } = await run(cluster, ...args);
  expect(code, text).toBe(0);
  return text;
}

export async function fail(cluster: LocalCluster, reason: RegExp, ...args: string[]): Promise<void> {
  expect(await run(cluster, ...args)).toEqual({ code: 1, text: expect.stringMatching(reason) });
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

/** The next refusal raises a new alert only after the last one's incident is closed. */
export function resolved(cluster: LocalCluster, title: RegExp): Promise<unknown> {
  const isOver = async () => (await cluster.incidents()).every((each) => each.closedAt || !title.test(each.title));
  return until(`the end of the incident ${title}`, LIMIT_MS, isOver, POLL_MS);
}

export class Subscriber {
  readonly receiver: WebhookReceiver;
  #read = 0;

  private constructor(receiver: WebhookReceiver) {
    this.receiver = receiver;
  }

  static async open(cluster: LocalCluster): Promise<Subscriber> {
    const receiver = await openWebhookReceiver();
    await cluster.subscribe(receiver);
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
