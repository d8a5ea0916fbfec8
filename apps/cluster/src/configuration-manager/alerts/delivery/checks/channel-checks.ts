/**
 * Tests credentials daily wherever that needs no message, so that an expired one is found before an alert depends on it. A failure
 * is reported when a second check confirms it.
 */
import type { AlertSubscription } from "@redoubt/database";
import { type Outcome, replyCode } from "@redoubt/delivery";
import type { Incidents } from "../../../incidents/records/incidents.ts";
import type { AlertSenders } from "../alert-senders.ts";
import type { DeadChannels } from "../dead-channels.ts";
import type { Subscribers } from "../subscribers/subscribers.ts";

const MINUTE_MS = 60_000;
/** After a start or a new subscription. The token that a Matrix client shows may last only five minutes. */
const FIRST_MS = 10 * MINUTE_MS;
/** Time between two checks of an alert channel's credentials. @limit Administration */
const CREDENTIAL_CHECK_MS = 24 * 60 * MINUTE_MS;
const CONFIRM_MS = 5 * MINUTE_MS;
/** Not more often, because failed logins get accounts locked. */
const FAILING_MS = 15 * MINUTE_MS;
const CHECKS_AT_ONCE = 20;
const KIND = "alert-channel-failed";
const PREFIX = "credential check: ";
const SENDERS = { email: "the mail server", xmpp: "the XMPP account" } as const;

interface CheckParts {
  readonly senders: Pick<AlertSenders, "mail" | "xmpp" | "checkOf">;
  readonly subscribers: Subscribers;
  readonly channels: DeadChannels;
  readonly incidents: Pick<Incidents, "report" | "close">;
}

interface Target {
  readonly key: string;
  /** Undefined if nothing is set up. */
  check(): Promise<Outcome | undefined>;
  failed(problem: string): Promise<void>;
  passed(): Promise<void>;
}

export class ChannelChecks {
  readonly #parts: CheckParts;
  #states = new Map<string, { dueAtMs: number; failures: number }>();

  constructor(parts: CheckParts) {
    this.#parts = parts;
  }

  /** Its settings were saved, so the next poll checks it. */
  changed(channel: string): void {
    const state = this.#states.get(channel);
    if (state) state.dueAtMs = 0;
  }

  /** Runs the checks that are due. */
  async poll(nowMs: number): Promise<void> {
    const subscriptions = await this.#parts.subscribers.active();
    const targets = [
      this.#sender("email"),
      this.#sender("xmpp"),
      ...subscriptions.flatMap((each) => this.#address(each)),
    ];
    const all = targets.map((target) => ({
      target,
      state: this.#states.get(target.key) ?? { dueAtMs: nowMs + FIRST_MS, failures: 0 },
    }));
    this.#states = new Map(all.map(({ target, state }) => [target.key, state]));
    const due = all.filter(({ state }) => state.dueAtMs <= nowMs).slice(0, CHECKS_AT_ONCE);
    await Promise.all(
      due.map(async ({ target, state }) => {
        state.dueAtMs = nowMs + CONFIRM_MS;
        const outcome = await target.check();
        if (outcome?.kind === "retry" && outcome.isThrottled) return;
        const problem = outcome === undefined || outcome.kind === "sent" ? null : outcome.reply;
        state.failures = problem === null ? 0 : state.failures + 1;
        if (state.failures === 1) return;
        await (problem === null ? target.passed() : target.failed(problem));
        if (state.dueAtMs > 0) state.dueAtMs = nowMs + (problem === null ? CREDENTIAL_CHECK_MS : FAILING_MS);
      }),
    );
  }

  #sender(channel: keyof typeof SENDERS): Target {
    const { senders, incidents } = this.#parts;
    const key = `${KIND}:${channel}`;
    const about = { key, kind: KIND, severity: "warning", subject: channel, evidence: {} } as const;
    const title = `Redoubt cannot log in to ${SENDERS[channel]}`;
    return {
      key: channel,
      check: () => (channel === "email" ? senders.mail : senders.xmpp).check(),
      failed: (problem) => incidents.report({ ...about, title, detail: replyCode(problem), text: replyCode(problem) }),
      passed: () => incidents.close(key, "the login no longer fails"),
    };
  }

  #address(subscription: AlertSubscription): Target[] {
    const { senders, channels } = this.#parts;
    const { id, flaggedBecause } = subscription;
    const check = senders.checkOf(subscription);
    // Valid credentials do not prove that a receiver takes the messages that it has refused.
    const passed = async () => (flaggedBecause?.startsWith(PREFIX) ? channels.succeeded(id) : undefined);
    const failed = (problem: string) => channels.failed(subscription, PREFIX + problem);
    return check ? [{ key: id, check, failed, passed }] : [];
  }
}
