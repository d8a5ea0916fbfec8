/** The state explorer: objects and their versions from a master's database, and what each replica stores. */
import { type ContractJson, correlationOf } from "@redoubt/application/internal";
import { objectClusterOf, replicationDegree, weakQuorum } from "@redoubt/protocol";
import { createHasher } from "../../../runtime/hasher.ts";
import { AdministrationError } from "../../api/actor.ts";
import { UNLISTED } from "../../api/pseudonyms.ts";
import type { StorageMarks } from "../../overview/health/storage-marks.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { ObjectHeadEntry, PlacementAnswer, StoredObjectVersions } from "../../links/state-link.ts";
import { lacksHistory, type ServerView } from "../../membership/views.ts";
import type { Retention } from "../../cluster/retention/retention.ts";
import { isoOf } from "./found-versions.ts";
import { droppedBeforeOf, throughSnapshot } from "./horizon.ts";
import { mergeVersions } from "./object-versions.ts";
import type { ObjectPlacement, Placement, PlacementGroup, StateObjectHistory, StateObjectSummary } from "./types.ts";
import { NO_MASTER, toKeptFrom } from "./version-search.ts";
import { whyInvalid } from "./why-invalid.ts";

const hasher = createHasher();
/** Sorts after the names of indexes, in any collation. */
const LAST_NAME = "z".repeat(16);

interface ExplorerParts extends BaseParts<"database" | "registry" | "state"> {
  readonly contract: ContractJson;
  readonly marks: StorageMarks;
}

export class StateExplorer {
  readonly #parts: ExplorerParts;
  readonly #retention: Pick<Retention, "horizon">;

  constructor(parts: ExplorerParts, retention: Pick<Retention, "horizon">) {
    this.#parts = parts;
    this.#retention = retention;
  }

  /** Sorted by name, starting after `after`. */
  async list(request: { prefix: string; limit: number; after?: string | undefined }): Promise<StateObjectSummary[]> {
    const { prefix, limit } = request;
    const { state } = this.#parts;
    const unlistedOf = (name: string): string | undefined => UNLISTED.find((each) => name.startsWith(each));
    if (unlistedOf(prefix)) return [];
    const listed: StateObjectSummary[] = [];
    const skipped = new Set<string>();
    for (let { after } = request; ;) {
      const answer = await state.askAny({ kind: "objects", prefix, limit, ...(after === undefined ? {} : { after }) });
      if (!Array.isArray(answer)) throw new AdministrationError("unavailable", NO_MASTER);
      const entries = answer as ObjectHeadEntry[];
      listed.push(...entries.filter(({ object }) => !unlistedOf(object)).map(toSummary));
      after = entries[limit - 1]?.object;
      if (after === undefined || listed.length >= limit) return listed.slice(0, limit);
      const hidden = unlistedOf(after);
      if (hidden === undefined || skipped.has(hidden)) continue;
      skipped.add(hidden);
      after = hidden + LAST_NAME;
    }
  }

  /** The newest `limit` versions, or those before `before` (the previous page's `older`). */
  async show(request: { object: string; limit: number; before?: string | undefined }): Promise<StateObjectHistory> {
    const { object, limit, before } = request;
    const { state, marks, registry } = this.#parts;
    const [slot = 0, number = 0] = (before ?? "").split(".").map(Number);
    const [answer, placement] = await Promise.all([
      state.objectVersions(object, limit, before === undefined ? undefined : { slot, number }),
      this.#placementOf(object),
    ]);
    const { horizon } = this.#retention;
    const kept = answer && throughSnapshot(answer.versions, horizon);
    const stored = kept?.versions;
    const oldest = stored?.at(-1);
    const to = before === undefined ? Number.MAX_SAFE_INTEGER : number - 1;
    // Without a master, only the replicas' newest versions can be shown.
    const from = oldest?.number ?? (before === undefined ? undefined : Math.max(1, number - limit));
    const lastWriter = stored?.find((version) => version.number === to)?.requestId;
    const numbers = from === undefined ? undefined : { from, to, lastWriter };
    const described = await state.describe(object, numbers, { pageSize: limit });
    if (stored === undefined && described.length === 0)
      throw new AdministrationError("unavailable", "No state master or replica is responding; try again in a moment.");
    const invalid = described.flatMap(({ versions }) => versions.filter(({ status }) => status === "invalid"));
    const versions = mergeVersions(
      stored ?? [],
      described,
      {
        of: (server, record) => marks.of(server, record),
        corruptVersions: (server) => marks.corruptVersions(server, object),
      },
      await whyInvalid(this.#parts.database, invalid),
    );
    if (versions.length === 0 && before === undefined)
      throw new AdministrationError("not-found", `There is no object named ${object}.`, "object");
    return {
      object,
      newest: stored === undefined || before !== undefined ? null : (stored[0]?.number ?? 0),
      placement,
      versions: stored === undefined ? versions.slice(-limit) : versions,
      unchecked: [...new Set([...state.replicas, ...(placement?.members ?? [])])]
        .filter((server) => !described.some((each) => each.server === server))
        .map((server) => ({ server, cause: isJoining(registry.server(server)) ? "joining" : "silent" })),
      ...endOf(answer, versions),
      ...(kept?.endsAtSnapshot && { older: null, isCut: false }),
      droppedBefore: (kept?.endsAtSnapshot ? oldest?.number !== 1 : answer?.isCut) ? droppedBeforeOf(horizon) : null,
    };
  }

  async placement(): Promise<Placement> {
    const { state, registry } = this.#parts;
    const answer = await state.placement();
    if (answer === undefined) throw new AdministrationError("unavailable", NO_MASTER);
    const stateOf = (server: string): string => registry.server(server)?.state ?? "unknown";
    const isUnready = (server: string): boolean => this.#parts.registry.server(server)?.unready !== undefined;
    return { asOf: new Date().toISOString(), groups: toPlacementGroups(answer, stateOf, isUnready) };
  }

  async #placementOf(object: string): Promise<ObjectPlacement | null> {
    const { state, contract } = this.#parts;
    const correlation = correlationOf(contract, object);
    const groups = correlation === undefined ? undefined : await state.placement();
    if (correlation === undefined || groups === undefined) return null;
    const cluster = objectClusterOf(hasher, correlation);
    const group = groups.find(({ clusters }) => clusters.some(({ from, to }) => cluster >= from && cluster <= to));
    if (group === undefined) return null;
    const { epoch, holder, members, faultsTolerated } = group;
    return { cluster, epoch, holder, members, faultsTolerated };
  }
}

/** A replica that is down keeps its last report. */
const isJoining = (view: ServerView | undefined): boolean => view?.state === "up" && lacksHistory(view);

const toSummary = ({ object, number, epoch, status, requestId, at }: ObjectHeadEntry): StateObjectSummary => ({
  object,
  type: object.slice(0, Math.max(0, object.indexOf("/"))),
  versions: number,
  head: { number, epoch, status, requestId, at: isoOf(at) },
});

/**
 * The cursor for the next page. Versions that masters no longer retain come from replicas and have no decision to use
 * as a cursor.
 */
function endOf(
  answer: StoredObjectVersions | undefined,
  versions: StateObjectHistory["versions"],
): Pick<StateObjectHistory, "older" | "keptFrom" | "isCut"> {
  const oldest = answer?.versions.at(-1);
  const lowest = answer?.isCut ? versions[0] : oldest;
  return {
    older: lowest !== undefined && lowest.number > 1 ? `${lowest.slot ?? 0}.${lowest.number}` : null,
    keptFrom: answer === undefined ? null : toKeptFrom(answer.kept),
    isCut: answer?.isCut ?? false,
  };
}

/** Pure. A member that is not up and ready counts against t, as does a member slot without an in-sync replica. */
export function toPlacementGroups(
  answer: PlacementAnswer,
  stateOf: (server: string) => string,
  isUnready: (server: string) => boolean = () => false,
): PlacementGroup[] {
  return answer.map((entry) => {
    const { clusters, epoch, settledEpoch, holder, members, joining, struckOff, vacant, openedAt } = entry;
    const { faultsTolerated } = entry;
    const of = (servers: readonly string[], state: PlacementGroup["members"][number]["state"]) =>
      servers.map((server) => ({ server, state, serverState: stateOf(server) }));
    const up = members.filter((server) => stateOf(server) === "up" && !isUnready(server)).length;
    const isFullyReplicated = vacant === 0 && members.length >= replicationDegree(faultsTolerated);
    return {
      clusters,
      count: clusters.reduce((sum, { from, to }) => sum + to - from + 1, 0),
      epoch,
      settledEpoch,
      holder,
      faultsTolerated,
      members: [
        ...of(members, "member"),
        ...of(
          joining.filter((server) => !struckOff.includes(server)),
          "joining",
        ),
        ...of(struckOff, "struck off"),
      ].sort((left, right) => left.server.localeCompare(right.server, "en", { numeric: true })),
      // t+1 copies must remain, so that at least one is honest.
      faultsToleratedNow: Math.max(0, Math.min(faultsTolerated, up - weakQuorum(faultsTolerated))),
      fullyReplicatedAt: isFullyReplicated && openedAt !== null ? isoOf(openedAt) : null,
    };
  });
}
