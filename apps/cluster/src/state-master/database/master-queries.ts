/** Answers administrators' queries to a state master from its Postgres or, where that is enough, from its core. */
import { isUniqueValue, type MasterStore } from "@redoubt/database";
import type { StateMaster } from "@redoubt/protocol";
import type { MetadataQueryMessage } from "@redoubt/shared";
import { historyBounds, historyOrder, versionsAt } from "./history-queries.ts";
import type { MasterMetadata } from "./master-metadata.ts";
import {
  findVersions,
  keptBy,
  type OpeningTimes,
  objectHeads,
  objectHistory,
  requestHistory,
} from "./metadata-explorer.ts";
import { countUniqueHeads, type HeadSources, uniqueHeads } from "./unique-heads.ts";

export interface MasterQueryParts extends HeadSources {
  readonly core: StateMaster;
  readonly metadata: MasterMetadata;
  readonly store: () => MasterStore | undefined;
  readonly openingTimes: OpeningTimes;
}

/** Rows are written in batches. These answers would lack the last seconds, and do not say which slot they cover. */
const NEEDS_LATEST_ROWS = new Set<MetadataQueryMessage["about"]["kind"]>(["object", "objects", "request", "versions"]);

/** Never rejects; errors are returned in the response. */
export async function answerMasterQuery(parts: MasterQueryParts, query: MetadataQueryMessage): Promise<unknown> {
  try {
    await refuseIncomplete(parts, query.about);
    const { about } = query;
    // It is read before the flush, so that the database has its slot.
    const head =
      about.kind === "object" && isUniqueValue(about.object) ? parts.core.objectHead(about.object) : undefined;
    if (NEEDS_LATEST_ROWS.has(about.kind)) await parts.metadata.flush();
    return await answer(parts, query, head?.slot);
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) };
  }
}

/** The core, or the first rows of a database, answer these correctly or not at all. */
const needsAllRows = (about: MetadataQueryMessage["about"]): boolean =>
  about.kind === "historyBounds"
    ? about.time !== undefined
    : about.kind !== "placement" && about.kind !== "historyOrder";

/** The manager then asks another master. The database itself is asked for its slot, because it may have been replaced. */
async function refuseIncomplete(
  { core, metadata, store: opened }: MasterQueryParts,
  about: MetadataQueryMessage["about"],
) {
  const [{ isVoter }, { completeAt }, store] = [core.status(), metadata, opened()];
  // A digest names the slot that it covers.
  if (!isVoter && about.kind !== "digest") throw new Error("this master has no vote, and may lack the state");
  if (store && needsAllRows(about) && (await store.appliedSlot()) < completeAt)
    throw new Error("this master is still filling its database");
}

async function answer(
  { core, rows, metadata, store: opened, openingTimes }: MasterQueryParts,
  { about }: MetadataQueryMessage,
  uniqueHeadSlot: number | undefined,
): Promise<unknown> {
  const store = opened();
  const sources = { core, rows, store, flush: () => metadata.flush() };
  if (about.kind === "placement") return openingTimes.addTo(store, core.placement()).catch(() => core.placement());
  if (about.kind === "historyBounds") return historyBounds(sources, about.time);
  if (about.kind === "erasureRoots")
    return { ...(await historyBounds(sources, undefined)), roots: core.erasureRoots(about.first) };
  if (about.kind === "historyOrder") return historyOrder(sources, about.after);
  if (about.kind === "versionsAt") return versionsAt(sources, about);
  if (!store) return { error: "this master's database is unavailable" };
  if (about.kind === "objects") return objectHeads(store, about);
  if (about.kind === "changed") {
    const scan = async () =>
      (await uniqueHeads(sources, about)).map(({ object, slot }) => ({ object, slot: BigInt(slot) }));
    const page = await store.changedObjects(
      { ...about, since: BigInt(about.since) },
      about.marker,
      about.markerVersion,
      isUniqueValue(about.prefix) ? scan : undefined,
    );
    if (page.markerVersion < about.markerVersion) metadata.hurry();
    return page;
  }
  if (about.kind === "count" && isUniqueValue(about.prefix))
    return { count: await countUniqueHeads(sources, about.prefix) };
  if (about.kind === "count") return { count: await store.countObjects(about.prefix) };
  const kept = keptBy(await store.retention());
  if (about.kind === "object") return { ...(await objectHistory(store, about, uniqueHeadSlot)), kept };
  if (about.kind === "request") return { steps: await requestHistory(store, about.requestId), kept };
  if (about.kind === "versions") return { ...(await findVersions(store, about.search, kept)), kept };
  const { appliedSlot, comparedAfter, ...digest } = await store.digest(BigInt(about.from ?? 0));
  const { decidedThrough } = core;
  const places = { appliedSlot: Number(appliedSlot), comparedAfter: Number(comparedAfter), decidedThrough };
  return { ...digest, ...places, backlog: metadata.backlog };
}
