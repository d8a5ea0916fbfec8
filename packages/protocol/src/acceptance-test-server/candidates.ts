/**
 * Tracks changes from their first vote to the masters' decision. Each replica's votes are limited in number and size,
 * so a faulty replica can neither evict what others voted for first nor exhaust memory.
 */
import {
  type BatchSummary,
  type ChangeRecord,
  type Digest,
  LIMITS,
  type LoggedAccess,
  type ManifestEntry,
  type Secret,
  type ServerName,
  type Verdict,
} from "@redoubt/shared";
import type { ProvenVersions } from "./before.ts";

const PER_MEMBER_MAX = 4_096;
/** Limit on versions, links, members and accesses per member. Each may be as long as an object's name. */
const NAMES_PER_MEMBER_MAX = 131_072;

const namesIn = ({ terms, manifest, links }: BatchSummary): number =>
  terms.clusters.reduce((sum, { members }) => sum + 1 + members.length, 0) +
  manifest.reduce((sum, { writes }) => sum + 1 + writes.length, terms.testers.length + links.length);

const namesInSecrets = (secrets: readonly Secret[]): number =>
  secrets.reduce(
    (sum, { text, field }) => sum + 1 + Math.ceil((text.length + field.length) / LIMITS.objectNameBytesMax),
    0,
  );

export type Stage =
  | { readonly kind: "voting" }
  /** Its record is requested from each voter in turn. */
  | {
      readonly kind: "fetching";
      readonly versions: ProvenVersions;
      readonly secrets: readonly Secret[];
      asked: number;
      againAt: number;
    }
  | { readonly kind: "testing"; readonly record: ChangeRecord }
  | {
      readonly kind: "tested";
      readonly record: ChangeRecord;
      readonly verdict: Verdict;
      sent: number;
      againAt: number;
    };

export interface Candidate {
  readonly digest: Digest;
  readonly summary: BatchSummary;
  readonly voters: Set<ServerName>;
  /** What each voter says was fetched from it under the ticket. */
  readonly accesses: Map<ServerName, readonly LoggedAccess[]>;
  /** What each voter's leak check has found, if anything. */
  readonly secrets: Map<ServerName, readonly Secret[]>;
  /** The member whose share of memory it uses. */
  readonly firstVoter: ServerName;
  stage: Stage;
  tests: number;
  /** An audit for the regulator after the reply was released. Decisions do not end it. */
  isAudit: boolean;
  /** Some votes were not part of an audit, so the masters are waiting for the verdict too. */
  isForMasters: boolean;
}

export class Candidates {
  /** Oldest first. */
  readonly #byDigest = new Map<Digest, Candidate>();
  readonly #perMember = new Map<ServerName, Set<Digest>>();
  readonly #namesOf = new Map<ServerName, number>();

  get(digest: Digest): Candidate | undefined {
    return this.#byDigest.get(digest);
  }

  /** If the member's quota is used up, its own oldest candidate is evicted. */
  open(digest: Digest, summary: BatchSummary, voter: ServerName): Candidate {
    const share = this.#perMember.get(voter) ?? new Set();
    this.#perMember.set(voter, share.add(digest));
    const stage: Stage = { kind: "voting" };
    const voters = new Set<ServerName>();
    const candidate = {
      digest,
      summary,
      voters,
      accesses: new Map(),
      secrets: new Map(),
      firstVoter: voter,
      stage,
      tests: 0,
      isAudit: false,
      isForMasters: false,
    };
    this.#byDigest.set(digest, candidate);
    this.#charge(voter, namesIn(summary));
    for (const oldest of share) {
      if (share.size <= PER_MEMBER_MAX && this.#used(voter) <= NAMES_PER_MEMBER_MAX) break;
      this.drop(oldest);
    }
    return candidate;
  }

  /** Stores the voter's latest access list. A list that exceeds its quota is ignored. */
  keepAccesses({ digest, accesses }: Candidate, voter: ServerName, list: readonly LoggedAccess[]): void {
    if (!this.#byDigest.has(digest)) return;
    const more = list.length - (accesses.get(voter)?.length ?? 0);
    if (this.#used(voter) + more > NAMES_PER_MEMBER_MAX) return;
    accesses.set(voter, list);
    this.#charge(voter, more);
  }

  /** Stores the voter's latest findings. Returns false if they exceed its quota. */
  keepSecrets({ digest, secrets }: Candidate, voter: ServerName, list: readonly Secret[]): boolean {
    const more = namesInSecrets(list) - namesInSecrets(secrets.get(voter) ?? []);
    if (more > 0 && (!this.#byDigest.has(digest) || this.#used(voter) + more > NAMES_PER_MEMBER_MAX)) return false;
    secrets.set(voter, list);
    this.#charge(voter, more);
    return true;
  }

  #used(member: ServerName): number {
    return this.#namesOf.get(member) ?? 0;
  }

  #charge(member: ServerName, names: number): void {
    const used = this.#used(member) + names;
    if (used > 0) this.#namesOf.set(member, used);
    else this.#namesOf.delete(member);
  }

  drop(digest: Digest): void {
    const candidate = this.#byDigest.get(digest);
    if (!candidate) return;
    this.#byDigest.delete(digest);
    this.#charge(candidate.firstVoter, -namesIn(candidate.summary));
    for (const [voter, list] of candidate.accesses) this.#charge(voter, -list.length);
    for (const [voter, list] of candidate.secrets) this.#charge(voter, -namesInSecrets(list));
    const share = this.#perMember.get(candidate.firstVoter);
    share?.delete(digest);
    if (share?.size === 0) this.#perMember.delete(candidate.firstVoter);
  }

  all(): Iterable<Candidate> {
    return this.#byDigest.values();
  }

  get size(): number {
    return this.#byDigest.size;
  }
}

/** In the basic profile a batch has one entry. */
export const entryOf = ({ summary }: Candidate): ManifestEntry => summary.manifest[0] as ManifestEntry;

/** The accesses reported by enough voters that one of them is correct. */
export function attestedAccesses({ accesses }: Candidate, needed: number): readonly LoggedAccess[] {
  const counts = new Map<string, { readonly access: LoggedAccess; count: number }>();
  for (const list of accesses.values()) {
    const once = new Map(list.map((access) => [`${access.granted} ${access.object}`, access]));
    for (const [name, access] of once) {
      const entry = counts.get(name) ?? { access, count: 0 };
      entry.count++;
      counts.set(name, entry);
    }
  }
  return [...counts.values()].filter(({ count }) => count >= needed).map(({ access }) => access);
}

/**
 * The secrets that a quorum of voters has found alike, which is usually none. Undefined until there is such a quorum: a faulty
 * member must neither hide a leak nor invent one. The voters may name different owners of one string.
 */
export function attestedSecrets(
  { secrets }: Candidate,
  isQuorum: (voters: ReadonlySet<ServerName>) => boolean,
): readonly Secret[] | undefined {
  const groups = new Map<string, Set<ServerName>>();
  for (const [voter, list] of secrets) {
    const texts = JSON.stringify(list.map(({ text }) => text).sort());
    const voters = (groups.get(texts) ?? new Set()).add(voter);
    groups.set(texts, voters);
    if (isQuorum(voters)) return [...voters].flatMap((each) => secrets.get(each) ?? []);
  }
  return undefined;
}
