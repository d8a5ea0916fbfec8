/** The intrusion detection files that a node agent follows, as configured by the manager. */
import { join } from "node:path";
import type { DetectorFeed, DetectorReport } from "@redoubt/shared";
import { FollowedFeed } from "./detector-feed.ts";

export class DetectorFeeds {
  readonly #folder: string;
  readonly #onFound: () => void;
  readonly #followed = new Map<string, FollowedFeed>();

  /** @param folder for what it remembers of each file */
  constructor(folder: string, onFound: () => void) {
    this.#folder = folder;
    this.#onFound = onFound;
  }

  get reports(): DetectorReport[] {
    return [...this.#followed.values()].map(({ report }) => report);
  }

  /** A feed is immutable: a different file is a different feed. */
  follow(feeds: readonly DetectorFeed[]): void {
    const wanted = new Set(feeds.map(({ feedId }) => feedId));
    for (const [feedId, followed] of this.#followed) {
      if (wanted.has(feedId)) continue;
      followed.close();
      this.#followed.delete(feedId);
    }
    for (const feed of feeds) {
      if (this.#followed.has(feed.feedId)) continue;
      const stateFile = join(this.#folder, `detector-${feed.feedId}.json`);
      this.#followed.set(feed.feedId, new FollowedFeed({ feed, stateFile, onFound: this.#onFound }));
    }
  }

  taken(feedId: string, number: number): void {
    this.#followed.get(feedId)?.taken(number);
  }

  close(): void {
    for (const followed of this.#followed.values()) followed.close();
  }
}
