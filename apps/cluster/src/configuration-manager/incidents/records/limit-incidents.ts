/**
 * One incident per limit that the application comes close to. The warnings come from execution servers and replicas,
 * which may lie: there is a fixed number of keys, each is written at most once a minute, and nothing follows from them.
 */
import type { LimitWarning, ServerName } from "@redoubt/shared";
import type { Incidents } from "./incidents.ts";

const REPEAT_MS = 60_000;

const TITLES: Readonly<Record<LimitWarning["limit"], string>> = {
  object: "An object is close to its size limit",
  reply: "A reply is close to its size limit",
  change: "A request's changes are close to their size limit",
  depth: "A value is close to the nesting limit",
  objects: "A request is close to the limit on objects",
};

export class LimitIncidents {
  readonly #incidents: Pick<Incidents, "report">;
  readonly #reportedAt = new Map<LimitWarning["limit"], number>();

  constructor(incidents: Pick<Incidents, "report">) {
    this.#incidents = incidents;
  }

  take(server: ServerName, warnings: readonly LimitWarning[], now: number = performance.now()): void {
    for (const { limit, detail } of warnings) {
      if (now - (this.#reportedAt.get(limit) ?? -REPEAT_MS) < REPEAT_MS) continue;
      this.#reportedAt.set(limit, now);
      void this.#incidents.report({
        key: `near-limit:${limit}`,
        kind: "near-limit",
        title: TITLES[limit],
        severity: "warning",
        subject: "application",
        detail,
        text: `${detail} (reported by ${server})`,
        evidence: { limit, detail, server },
      });
    }
  }
}
