/** The state explorer's search for versions and reads, across masters, replicas and the manager's own records. */
import type { RequestId } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { ChangeSearch, FoundVersions, KeptMetadata } from "../../links/state-link.ts";
import { isoOf, type KnownChange, mergeChanges, type Page, pageOf, readPlace, writePlace } from "./found-versions.ts";
import type { FoundRead, FoundVersion, VersionFilter, VersionPage } from "./types.ts";
import { whyInvalid } from "./why-invalid.ts";

export const NO_MASTER = "No state master is responding; try again in a moment.";
/** The most reads in one response. */
const READS_MAX = 1_000;
const NO_VERSIONS: FoundVersions = { versions: [], next: null, kept: { after: 0, at: null } };

export const toKeptFrom = ({ at }: KeptMetadata): string | null => (at === null ? null : isoOf(at));

type SearchParts = BaseParts<"database" | "state">;

export class VersionSearch {
  readonly #parts: SearchParts;

  constructor(parts: SearchParts) {
    this.#parts = parts;
  }

  async search(filter: VersionFilter): Promise<VersionPage> {
    const asOf = new Date().toISOString();
    const { status, limit } = filter;
    const before = filter.before === undefined ? undefined : readPlace(filter.before);
    const [verified, reported] = await Promise.all([
      status === undefined || status === "verified" ? this.#findVerified(filter) : NO_VERSIONS,
      status === "verified" && !filter.reads ? [] : this.#parts.state.unverified(toChangeSearch(filter)),
    ]);
    if (verified === undefined) throw new AdministrationError("unavailable", NO_MASTER);
    const changes = mergeChanges(reported);
    const page = pageOf({
      verified,
      before,
      limit,
      byTime: filter.executionServer === undefined,
      changes: changes.filter((change) => status === undefined || change.status === status),
      // Under load, some versions are always pending. They must not fill the page.
      pendingMax: status === "pending" ? limit : Math.floor(limit / 2),
    });
    return {
      asOf,
      versions: await this.#withReasons(page),
      ...(filter.reads ? { reads: await this.#findReads(filter, page, changes) } : {}),
      next: page.next && writePlace(page.next),
      keptFrom: toKeptFrom(verified.kept),
      ...(reported.length === 0 && status !== "verified" ? { unverifiedUnknown: true as const } : {}),
    };
  }

  async #withReasons({ rows }: Page): Promise<FoundVersion[]> {
    const ended = rows.flatMap(({ change }) => (change?.end ? [change] : []));
    const why = await whyInvalid(this.#parts.database, ended);
    return rows.map(({ version, change }) => (change?.end ? { ...version, why: why(change) } : version));
  }

  async #findVerified(filter: VersionFilter): Promise<FoundVersions | undefined> {
    const { state } = this.#parts;
    const search = toSearch(filter);
    if (filter.requestId === undefined) return state.findVersions(search);
    // A request changes a bounded number of objects, so its versions fit on one page. Other filters narrow them down.
    const found = await state.requestSteps(filter.requestId as RequestId);
    if (found === undefined) return undefined;
    const { from = 0, to = Number.POSITIVE_INFINITY } = search;
    const versions = found.steps
      .flatMap(({ slot, at, versions }) =>
        versions.map((version, place) => ({ ...version, slot, at, index: versions.length - 1 - place })),
      )
      .filter(({ executionServer }) => executionServer === (filter.executionServer ?? executionServer))
      .filter(({ at }) => at >= from && at <= to);
    return { versions, next: null, kept: found.kept };
  }

  /**
   * The reads of the requests on the page, plus those of read-only requests in the page's time range. Replicas keep
   * only the most recent read-only requests, and only until they restart.
   */
  async #findReads(filter: VersionFilter, { rows, next }: Page, changes: readonly KnownChange[]): Promise<FoundRead[]> {
    const { state } = this.#parts;
    const verified = rows.filter(({ change }) => change === undefined).map(({ version }) => version);
    const decidedAt = new Map(verified.map(({ requestId, at }) => [requestId, at]));
    const written = (await state.verifiedChanges([...decidedAt.keys()] as RequestId[])) ?? [];
    const newest = filter.before === undefined ? Number.POSITIVE_INFINITY : readPlace(filter.before).at;
    const oldest = next?.at ?? 0;
    const isWanted = (change: KnownChange): boolean =>
      change.status === "read"
        ? filter.status === undefined && change.admittedAt <= newest && change.admittedAt >= oldest
        : rows.some((row) => row.change === change);
    return [...changes.filter(isWanted), ...written]
      .flatMap(({ reads, requestId, operation, executionServer, status, end, admittedAt }) =>
        reads.map(({ object, number, epoch }) => ({
          object,
          number,
          epoch,
          requestId,
          operation,
          executionServer,
          status,
          at: decidedAt.get(requestId) ?? isoOf(end?.at ?? admittedAt),
        })),
      )
      .sort((one, other) => (one.at < other.at ? 1 : one.at > other.at ? -1 : 0))
      .slice(0, READS_MAX);
  }
}

function toSearch({ executionServer, from, to, before, limit }: VersionFilter) {
  return {
    limit,
    ...(executionServer === undefined ? {} : { server: executionServer }),
    ...(from === undefined ? {} : { from: Date.parse(from) }),
    ...(to === undefined ? {} : { to: Date.parse(to) }),
    ...(before === undefined ? {} : { before: placeInMetadata(before) }),
  };
}

function placeInMetadata(before: string): { at: number; slot: number; index: number } {
  const { at, slot, index } = readPlace(before);
  return { at, slot, index };
}

function toChangeSearch({ requestId, executionServer, from, to, before, limit, reads }: VersionFilter): ChangeSearch {
  return {
    limit,
    reads: reads === true,
    ...(requestId === undefined ? {} : { requestId: requestId as RequestId }),
    ...(executionServer === undefined ? {} : { executionServer }),
    ...(from === undefined ? {} : { from: Date.parse(from) }),
    ...(to === undefined ? {} : { to: Date.parse(to) }),
    ...(before === undefined ? {} : { throughSlot: readPlace(before).slot }),
  };
}
