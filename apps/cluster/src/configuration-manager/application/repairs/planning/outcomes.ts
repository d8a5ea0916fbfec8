/** Describes how a re-executed request's reply differs from the one that its caller got. Nothing here quotes a value. */
import type { AffectedRequest } from "../types.ts";

interface Reply {
  readonly status: number;
  /** The body of a refusal is the contract's problem document. */
  readonly body: { readonly title?: string } | null;
}

export const statusOf = (reply: string): number => (JSON.parse(reply) as Reply).status;

export function compareReplies(recorded: string, repaired: string): Pick<AffectedRequest, "outcome" | "description"> {
  if (recorded === repaired) return { outcome: "same-reply", description: "same reply" };
  const [before, after] = [JSON.parse(recorded) as Reply, JSON.parse(repaired) as Reply];
  if (after.status !== 200) return { outcome: "changed-outcome", description: `now refused: ${after.body?.title}` };
  return before.status === 200
    ? { outcome: "changed-reply", description: "still succeeds, with another reply" }
    : { outcome: "changed-outcome", description: `now succeeds; it was refused: ${before.body?.title}` };
}
