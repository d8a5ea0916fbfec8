/**
 * Fetches batches and versions from one replica, and checks them against the masters' digests. A replica that sends
 * anything else is reported, and another one is asked.
 */
import { computeC1, isIntactBatch, isProvenBy, summarize, valueInC1Input } from "@redoubt/protocol";
import {
  type Batch,
  type DecidedBatch,
  decodeStoredBatch,
  type Digest,
  HISTORY_ITEMS_MAX,
  type ObjectListing,
  readErased,
  type RequestId,
  type ServerName,
  type Slot,
  type VersionReference,
} from "@redoubt/shared";
import { createHasher } from "../../../runtime/hasher.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { StateLink } from "../../links/state-link.ts";

/** A search for versions that finds none for this long is given up. */
const SEARCH_MS = 120_000;
/** After this many answers that leave a search open, the next replica gets a turn. */
const ROUNDS_PER_TURN = 16;

export interface NeededVersion extends VersionReference {
  /** A request that wrote this version or a later one. */
  readonly writer?: RequestId | undefined;
}

export interface RecordSources {
  readonly state: Pick<StateLink, "replicas" | "readHistory">;
  readonly onMismatch: (replica: ServerName, what: string) => void;
}

const hasher = createHasher();

const noReplica = (what: string): AdministrationError =>
  new AdministrationError("unavailable", `No state replica can supply ${what} at the moment.`);

function decodeUntrusted(bytes: Uint8Array): Batch | undefined {
  try {
    return decodeStoredBatch(bytes);
  } catch {
    return undefined;
  }
}

/** One replica's progress in a search. Its hints are not trusted, so no other replica gets them. */
type Hints = Map<NeededVersion, RequestId>;

interface Turn {
  readonly replica: ServerName;
  readonly hints: Hints;
  /** The versions that it calls erased. C1 cannot prove that, so it takes a majority. */
  readonly erased: Map<NeededVersion, string>;
}

export class VerifiedRecords {
  readonly #sources: RecordSources;
  /** Replicas that failed to deliver, the latest last. They are asked after the others. */
  readonly #failed = new Set<ServerName>();
  readonly #rootOf: (erasure: number) => Promise<Digest | undefined>;

  constructor(sources: RecordSources, rootOf: (erasure: number) => Promise<Digest | undefined>) {
    this.#sources = sources;
    this.#rootOf = rootOf;
  }

  /** Undefined unless the bytes are the batch that the masters verified, or what one of their erasures left of it. */
  async #open(bytes: Uint8Array, { digest, content }: DecidedBatch): Promise<Batch | undefined> {
    const batch = decodeUntrusted(bytes);
    if (!batch || hasher.sha256(bytes) === content) return batch;
    const { erasure } = batch[0];
    const isIntact = erasure
      ? isProvenBy(hasher, batch, await this.#rootOf(erasure.number))
      : isIntactBatch(hasher, batch);
    return isIntact && summarize(hasher, batch).digest === digest ? batch : undefined;
  }

  get #replicas(): ServerName[] {
    const { replicas } = this.#sources.state;
    for (const replica of this.#failed) if (!replicas.includes(replica)) this.#failed.delete(replica);
    return [...replicas.filter((replica) => !this.#failed.has(replica)), ...this.#failed];
  }

  #demote(replica: ServerName): void {
    this.#failed.delete(replica);
    this.#failed.add(replica);
  }

  /** The first of these batches, and as many of the following ones as fit into an answer. */
  async batches(decided: readonly DecidedBatch[]): Promise<Batch[]> {
    const slot = decided.at(-1)?.slot ?? 0;
    const read = { slot, batches: decided.map(({ digest, requestId }) => ({ digest, requestId })), versions: [] };
    for (const replica of this.#replicas) {
      const sent = (await this.#sources.state.readHistory(replica, read))?.batches ?? [];
      const opened: (Batch | undefined)[] = [];
      for (const [index, each] of decided.slice(0, sent.length).entries())
        if (!opened.includes(undefined)) opened.push(await this.#open(sent[index] as Uint8Array, each));
      const wrong = decided[opened.indexOf(undefined)];
      if (wrong) this.#sources.onMismatch(replica, `batch ${wrong.digest} of slot ${wrong.slot}`);
      else if (opened.length > 0) return opened as Batch[];
      this.#demote(replica);
    }
    throw noReplica(`the changes of slot ${decided[0]?.slot}`);
  }

  /**
   * The fast way for a scan: the values of the objects whose newest versions on one replica have these checksums. The others
   * are undefined. They may have changed meanwhile, so only {@link versions} can tell whether the replica lies.
   */
  async newest({ names, checksums }: ObjectListing): Promise<(string | undefined)[]> {
    const [replica] = this.#replicas;
    if (replica === undefined || checksums.every((c1) => c1 === null)) return [];
    // A replica that is behind still has most of them.
    const read = { slot: 0, batches: [], versions: [], newest: names };
    const sent = (await this.#sources.state.readHistory(replica, read))?.newest ?? [];
    let wrong = 0;
    const values = sent.map((input, at) => {
      if (!checksums[at]) return undefined;
      if (hasher.sha256(input) === checksums[at]) return valueInC1Input(input);
      wrong++;
      return undefined;
    });
    if (2 * wrong >= sent.length) this.#demote(replica);
    return values;
  }

  /** The bytes of each version, or the marker of its erasure. All were verified by `slot`. */
  async versions(needed: readonly NeededVersion[], slot: Slot): Promise<Map<NeededVersion, string>> {
    const found = new Map<NeededVersion, string>();
    for (let first = 0; first < needed.length; first += HISTORY_ITEMS_MAX)
      await this.#search(needed.slice(first, first + HISTORY_ITEMS_MAX), slot, found);
    return found;
  }

  async #search(needed: readonly NeededVersion[], slot: Slot, found: Map<NeededVersion, string>): Promise<void> {
    const all = this.#replicas.map((replica): Turn => ({ replica, hints: new Map(), erased: new Map() }));
    const turns = [...all];
    let open = needed;
    let limit = performance.now() + SEARCH_MS;
    for (let turn = turns.shift(); turn && performance.now() < limit; turn = turns.shift()) {
      let isUseful = true;
      for (let round = 0; isUseful && round < ROUNDS_PER_TURN; round++) {
        const { erased } = turn;
        const asked = open.filter((version) => !erased.has(version));
        isUseful = await this.#round(turn, asked, slot, found);
        for (const [version, marker] of erased)
          if (2 * all.filter((each) => each.erased.get(version) === marker).length > all.length)
            found.set(version, marker);
        const left = open.filter((version) => !found.has(version));
        if (left.length === 0) return;
        if (left.length < open.length) limit = performance.now() + SEARCH_MS;
        open = left;
      }
      if (isUseful) turns.push(turn);
      else if (open.some((version) => !turn.erased.has(version))) this.#demote(turn.replica);
    }
    throw noReplica(`version ${open[0]?.number} of ${open[0]?.object}`);
  }

  /** False if there is no point in asking this replica again. */
  async #round(
    { replica, hints, erased }: Turn,
    open: readonly NeededVersion[],
    slot: Slot,
    found: Map<NeededVersion, string>,
  ): Promise<boolean> {
    const versions = open.map((each) => ({
      object: each.object,
      number: each.number,
      writer: hints.get(each) ?? each.writer,
    }));
    const answer = await this.#sources.state.readHistory(replica, { slot, batches: [], versions });
    let isContinued = false;
    for (const [index, wanted] of open.entries()) {
      const sought = answer?.versions[index];
      if (!sought) continue;
      if ("writer" in sought) {
        hints.set(wanted, sought.writer);
        isContinued = true;
      } else if (readErased(sought.version.bytes)?.digest === wanted.c1) {
        erased.set(wanted, sought.version.bytes);
      } else if (computeC1(hasher, sought.version, sought.version.requestId) === wanted.c1) {
        found.set(wanted, sought.version.bytes);
      } else {
        this.#sources.onMismatch(replica, `version ${wanted.number} of ${wanted.object}`);
        return false;
      }
    }
    return isContinued;
  }
}
