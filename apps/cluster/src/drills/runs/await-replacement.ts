/** Follows the replacement of a lying server, and checks its outcome against the cluster's status. */
import { replacementStates } from "@redoubt/shared";
import { z } from "zod";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import { setTimeout as pause } from "node:timers/promises";
import { type ManagerChannel, until } from "../channel.ts";
import type { Compromised } from "../compromise.ts";
import { findServer } from "../stage.ts";

const POLL_MS = 200;
const REPLACED_LIMIT_MS = 150_000;
const RESTORED_LIMIT_MS = 15_000;

const convictionSchema = z.object({
  server: z.string(),
  proved: z.boolean(),
  convictedAt: z.string(),
  state: z.enum(replacementStates),
  detail: z.string(),
  endedAt: z.string().nullable(),
});
const listSchema = z.object({ automatic: z.boolean(), convictions: z.array(convictionSchema) });

export const listConvictions = async (channel: ManagerChannel): Promise<z.infer<typeof listSchema>> =>
  listSchema.parse(await channel.order({ kind: "convictions" }));

/** The server's newest conviction from this time on (epoch milliseconds). Paced for use in a polling loop. */
export async function convictionOf(channel: ManagerChannel, server: string, since: number) {
  await pause(POLL_MS);
  const { convictions } = await listConvictions(channel);
  return convictions.find((each) => each.server === server && Date.parse(each.convictedAt) >= since);
}

export interface Expected {
  readonly component: string;
  readonly isProvable: boolean;
  /** When the misbehaviour began, in epoch milliseconds. */
  readonly from: number;
}

/** Resolves with the replacement, or with the reason why the drill fails. */
export async function awaitReplacement(
  channel: ManagerChannel,
  { server, pid }: Compromised,
  { component, isProvable, from }: Expected,
): Promise<NonNullable<DrillResult["replacement"]> | string> {
  if ((await convictionOf(channel, server, from)) === undefined) return `${server} was not convicted`;
  await until(REPLACED_LIMIT_MS, async () => (await convictionOf(channel, server, from))?.endedAt ?? undefined);
  const conviction = await convictionOf(channel, server, from);
  if (conviction?.state !== "replaced")
    return `${server} was not replaced (${conviction?.state}: ${conviction?.detail})`;
  if (isProvable && !conviction.proved) return `${server} was replaced, but its misbehaviour was not proved`;
  const isRestored = await until(RESTORED_LIMIT_MS, async () => {
    const status = await channel.status();
    const now = findServer(status, server);
    const degree = status.degrees[component];
    const isNew = now?.state === "up" && now.pid !== pid;
    return (isNew && degree !== undefined && degree.faultsToleratedNow >= degree.faultsToleratedByDesign) || undefined;
  });
  if (!isRestored) return `${server} was replaced, but the designed fault tolerance was not restored`;
  const rebuilt = conviction.proved && component === "state-replica";
  return { server, rebuilt, restoredInMs: Date.parse(conviction.endedAt ?? "") - from };
}
