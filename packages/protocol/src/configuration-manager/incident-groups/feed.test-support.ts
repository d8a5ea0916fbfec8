/** A scripted feed, and the messages that it causes. */
import type { FeedEvent, FeedFact } from "@redoubt/shared";
import type { Silence } from "./findings.ts";
import type { GroupNotice, IncidentGroup } from "./group.ts";
import { IncidentGrouping } from "./grouping.ts";
import { messageOf } from "./messages.ts";

export const START_MS = Date.parse("2026-03-01T12:00:00Z");
export const MINUTE = 60;

/** A feed with events at given seconds, and the notifications that they cause. */
export class Reported {
  readonly notices: { stage: string; key: string; subject: string; text: string; path: string; atSecond: number }[] =
    [];
  readonly saved = new Map<string, string>();
  grouping: IncidentGrouping;
  #number = 0;
  #nowMs = START_MS;
  readonly #silence: Silence | undefined;

  constructor(silence?: Silence, { hasSeveralMachines = false } = {}) {
    this.grouping = new IncidentGrouping([], () => hasSeveralMachines);
    this.#silence = (finding) => {
      const until = silence?.(finding) ?? null;
      return until !== null && until > this.#nowMs ? until : null;
    };
  }

  at(second: number, ...facts: FeedFact[]): this {
    this.pass(second);
    const atMs = START_MS + second * 1000;
    for (const fact of facts) {
      const event = { ...fact, number: ++this.#number, at: new Date(atMs).toISOString() } as FeedEvent;
      this.#note(this.grouping.take(event, atMs, this.#silence), second);
    }
    return this;
  }

  /** Advances time as the manager does, from one due time to the next. */
  pass(second: number): this {
    const untilMs = START_MS + second * 1000;
    for (let next = this.grouping.nextAtMs; next !== null && next <= untilMs; next = this.grouping.nextAtMs) {
      this.#nowMs = next;
      this.#note(this.grouping.pass(next, this.#silence), (next - START_MS) / 1000);
    }
    return this;
  }

  #note(step: { notices: readonly GroupNotice[]; changed: ReadonlySet<IncidentGroup> }, atSecond: number): void {
    for (const { id, ...group } of step.changed) this.saved.set(id, JSON.stringify({ id, ...group }));
    for (const notice of step.notices)
      this.notices.push({ stage: notice.stage, key: notice.key, ...messageOf(notice), atSecond });
  }

  get stages(): string[] {
    return this.notices.map(({ stage }) => stage);
  }
}

const requestOf = (digit: string) => digit.repeat(64);
export const discard = (server: string, digit = "a"): FeedFact => ({
  kind: "server.discarded",
  severity: "warning",
  server,
  component: "execution-server",
  node: "node-1",
  requestId: requestOf(digit),
  verdict: "suspected",
  cause: "an acceptance test failed (conserves)",
});
export const quarantine = (digit = "a", client = "mallory"): FeedFact => ({
  kind: "quarantine.added",
  severity: "warning",
  requestId: requestOf(digit),
  operation: "import-statement",
  title: "Import",
  client,
  host: "198.51.100.7",
  reason: "acceptance-test",
  check: "conserves",
});
export const block = (digit = "a"): FeedFact => ({
  kind: "host.blocked",
  severity: "warning",
  host: "198.51.100.7",
  client: "mallory",
  until: null,
  requestId: requestOf(digit),
});
export const decide = (to: "released" | "confirmed", digit = "a"): FeedFact => ({
  kind: "quarantine.changed",
  severity: "notice",
  requestId: requestOf(digit),
  from: "new",
  to,
  by: "ada",
});
export const server = (name: string, from: "up" | "down" | "starting", to: "up" | "down" | "starting"): FeedFact => ({
  kind: "server.state",
  severity: to === "down" ? "warning" : "info",
  server: name,
  component: "execution-server",
  node: "node-2",
  from,
  to,
  cause: "its process ended: SIGKILL",
});
export const node = (to: "up" | "down"): FeedFact => ({
  kind: "node.state",
  severity: "warning",
  node: "node-2",
  from: to === "up" ? "down" : "up",
  to,
  cause: "silent",
});
export const opened = (
  incidentId: string,
  about: string,
  severity: "warning" | "critical" = "warning",
  subject = incidentId,
): FeedFact => ({
  kind: "incident.opened",
  severity,
  incidentId,
  title: `${about} ${incidentId}`,
  subject,
  about,
});
export const closed = (incidentId: string, about = "other"): FeedFact => ({
  about,
  kind: "incident.closed",
  severity: "info",
  incidentId,
  title: "x",
  subject: "x",
  durationMs: 1,
});
