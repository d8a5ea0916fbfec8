/**
 * State shared by the compromised processes of one world: the tickets that any of them saw, what an execution server
 * sent to whom, and which replicas collude. It is a perfect side channel, the worst case of the fault model
 * (docs/internals/protocol.md §1).
 */
import { type DigestedSummary, type Hasher, summarize } from "@redoubt/protocol";
import { type Batch, type Digest, type ServerName, type Ticket, trimOldest } from "@redoubt/shared";

/** One variant of a batch that an execution server produced, whether or not an honest member received it. */
export interface Story {
  readonly batch: Batch;
  readonly summary: DigestedSummary;
  readonly digest: Digest;
}

const TICKETS_MAX = 256;
const REQUESTS_MAX = 1_024;
const STORIES_PER_REQUEST_MAX = 4;

const nameOf = (requestId: string, attempt: number): string => `${requestId}/${attempt}`;

/** Undefined for a batch that has no valid digest, which another behaviour of the same server may produce. */
export function trySummarize(hasher: Hasher, batch: Batch): DigestedSummary | undefined {
  try {
    return summarize(hasher, batch);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

export class Conspiracy {
  /** The colluding replicas. */
  readonly accomplices: Set<ServerName> = new Set();
  /** Tickets of any server, newest last. */
  readonly #tickets: Ticket[] = [];
  readonly #ticketNames = new Set<string>();
  readonly #stories = new Map<string, Story[]>();

  overhear(ticket: Ticket): void {
    const name = nameOf(ticket.body.requestId, ticket.body.attempt);
    if (this.#ticketNames.has(name)) return;
    this.#ticketNames.add(name);
    this.#tickets.push(ticket);
    const oldest = this.#tickets.length > TICKETS_MAX ? this.#tickets.shift() : undefined;
    if (oldest) this.#ticketNames.delete(nameOf(oldest.body.requestId, oldest.body.attempt));
  }

  /** Tickets the condition holds for, oldest first. */
  tickets(condition: (ticket: Ticket) => boolean): readonly Ticket[] {
    return this.#tickets.filter(condition);
  }

  /** Records a variant of a batch under each of its requests. */
  tell(hasher: Hasher, batch: Batch): void {
    const summary = trySummarize(hasher, batch);
    if (!summary) return;
    const story = { batch, summary, digest: summary.digest };
    for (const { requestId, attempt } of summary.manifest) {
      const stories = this.stories(requestId, attempt);
      if (stories.length >= STORIES_PER_REQUEST_MAX || stories.some(({ digest }) => digest === story.digest)) continue;
      this.#stories.set(nameOf(requestId, attempt), [...stories, story]);
    }
    trimOldest(this.#stories, REQUESTS_MAX);
  }

  /** The variants of this attempt of this request, oldest first. */
  stories(requestId: string, attempt: number): readonly Story[] {
    return this.#stories.get(nameOf(requestId, attempt)) ?? [];
  }

  /** A batch with the same entry and a different digest. */
  rivalOf(requestId: string, attempt: number, digest: Digest): Story | undefined {
    return this.stories(requestId, attempt).find((story) => story.digest !== digest);
  }
}
