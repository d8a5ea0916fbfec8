/** A warning that is open for as long as something in Kubernetes has a problem. */
import type { Incidents } from "../../incidents/records/incidents.ts";

const TEXT_LENGTH_MAX = 2_000;

export interface ProblemKind extends Pick<Parameters<Incidents["report"]>[0], "key" | "kind" | "title"> {
  readonly resolution: string;
}

export class ProblemIncident {
  readonly #incidents: Pick<Incidents, "report" | "close">;
  readonly #kind: ProblemKind;
  /** Null at first, because an earlier manager may have left the incident open. */
  #problem: string | undefined | null = null;

  constructor(incidents: Pick<Incidents, "report" | "close">, kind: ProblemKind) {
    this.#incidents = incidents;
    this.#kind = kind;
  }

  set(problem: string | undefined): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    const { key, kind, title, resolution } = this.#kind;
    const text = problem?.slice(0, TEXT_LENGTH_MAX);
    if (text === undefined) void this.#incidents.close(key, resolution);
    else
      void this.#incidents.report({
        key,
        kind,
        title,
        severity: "warning",
        subject: "kubernetes",
        detail: text,
        text,
        evidence: {},
      });
  }
}
