/** Effect of the command `erase` (docs/internals/protocol.md §15). */
import {
  type Digest,
  ERASURE_LIMITS,
  type ErasureOrder,
  type ErasureTerms,
  readErasurePlan,
  type Slot,
} from "@redoubt/shared";
import { ErasureTree } from "../../erasure/erased-batches.ts";
import type { EraseCommand } from "../commands.ts";
import type { Applied, MetadataState } from "./metadata-state.ts";

export const erasureCount = ({ erasures }: MetadataState): number => erasures?.roots.length ?? 0;

export const erasureRootsFrom = ({ erasures }: MetadataState, first: number): Digest[] =>
  first < 1 ? [] : (erasures?.roots.slice(first - 1, first - 1 + ERASURE_LIMITS.rootsMax) ?? []);

/** Undefined if the order can be carried out. */
export function findOrderFlaw({ heads }: MetadataState, { objects, principals }: ErasureOrder): string | undefined {
  const { targetsMax, charactersMax } = ERASURE_LIMITS;
  const names = [...objects.map(({ object }) => object), ...principals];
  if (names.length > targetsMax) return `objects: expected at most ${targetsMax} objects and users in one erasure`;
  if (names.reduce((sum, name) => sum + name.length, 0) > charactersMax)
    return `objects: expected at most ${charactersMax} characters of names in one erasure`;
  const newest = objects.find(({ object, through }) => !(through < (heads.get(object)?.number ?? 0)));
  return newest && `objects: ${newest.object} has no version after ${newest.through}, and the newest is never erased`;
}

/** A plan is void after another erasure, and after a move of the horizon, whose snapshot it has not looked at. */
export const isCurrentPlan = (state: MetadataState, { number, base }: ErasureTerms): boolean =>
  number === erasureCount(state) + 1 && base === (state.retention?.horizon?.digest ?? null);

export function applyErase(state: MetadataState, command: EraseCommand, slot: Slot, applied: Applied): void {
  const plan = readErasurePlan(command.plan);
  if (!isCurrentPlan(state, plan) || findOrderFlaw(state, plan.order)) return;
  const { order, number, at, isComplete, snapshot } = plan;
  const before = state.erasures?.last.id === order.id ? state.erasures.last : undefined;
  const sum = (name: "versions" | "requests" | "effects"): number => plan[name] + (before?.[name] ?? 0);
  const counts = { versions: sum("versions"), requests: sum("requests"), effects: sum("effects") };
  const last = { id: order.id, number, slot, at, isComplete, ...counts };
  state.erasures ??= { roots: [], slots: [], last };
  state.erasures.roots.push(new ErasureTree(state.hasher, plan.batches).root);
  state.erasures.slots.push(slot);
  state.erasures.last = last;
  if (snapshot && state.retention?.horizon) state.retention.horizon = { ...state.retention.horizon, ...snapshot };
  applied.decisions.push({ kind: "erased", number, plan: command.plan });
}
