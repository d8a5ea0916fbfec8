/** An end user's sanctions in words that support staff can pass on. Pure. */
import type { Block } from "../../quarantine/blocks/types.ts";
import type { EndUserSanction } from "./types.ts";

const QUARANTINED = "A request that they sent was rejected and quarantined.";

function ofBlock(principal: string, { name, until, causes }: Block): EndUserSanction {
  const isPause = name !== principal;
  const sentences = causes.map(({ requestId, reason }) => (requestId ? QUARANTINED : `Blocked manually (${reason}).`));
  return {
    step: isPause ? "paused" : "blocked",
    effect: isPause
      ? `Their calls of “${name.slice(principal.length + 1)}” are refused.`
      : "All of their requests are refused.",
    cause: [...new Set(sentences)].join(" "),
    until,
    reference: causes.find(({ requestId }) => requestId !== null)?.requestId ?? null,
    block: name,
  };
}

/** `quarantined`: the user's entries in the regulator's log L1. */
export function sanctionsOf(
  principal: string,
  blocks: readonly Block[],
  quarantined: readonly Readonly<Record<string, unknown>>[],
): EndUserSanction[] {
  const slowdowns = quarantined
    .filter(({ slowsUntil }) => typeof slowsUntil === "number")
    .map(
      ({ operation, requestId, slowsUntil }): EndUserSanction => ({
        step: "slowed",
        effect: `Their calls of “${String(operation)}” are checked first, so they take longer.`,
        cause: QUARANTINED,
        until: new Date(Number(slowsUntil)).toISOString(),
        reference: String(requestId),
        block: null,
      }),
    );
  const sorted = blocks.toSorted((one, other) => one.name.localeCompare(other.name));
  return [...sorted.map((block) => ofBlock(principal, block)), ...slowdowns];
}
