/** The desired servers that could not be placed, until a node has room for them or they are no longer desired. */
import type { PlacementFailure } from "@redoubt/protocol";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { describeShortage, reportMissingSlots } from "./missing-slots.ts";

type Counts = Readonly<Record<string, number>>;

interface ShortageParts extends BaseParts<"registry" | "membership"> {
  readonly incidents: Pick<Incidents, "report" | "close">;
}

export class Shortage {
  readonly #parts: ShortageParts;
  /** The degrees that could not be placed, and why. Both are undefined if there is no shortage. */
  counts: Counts | undefined;
  sentence: string | undefined;

  constructor(parts: ShortageParts) {
    this.#parts = parts;
  }

  update(counts: Counts, failure: PlacementFailure | undefined): void {
    const { membership, registry, incidents } = this.#parts;
    const downNodes = membership.nodes.filter(({ name }) => registry.node(name)?.state === "down");
    const text = failure && describeShortage(failure, { downNodes });
    this.counts = failure && counts;
    this.sentence = text && `${text.title}. ${text.detail}`;
    reportMissingSlots(incidents, "nodes-needed", failure, { downNodes });
  }
}
