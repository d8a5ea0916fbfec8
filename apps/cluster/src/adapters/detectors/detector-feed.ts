/**
 * Follows one file of an intrusion detection system, and keeps its findings across restarts until the manager acknowledges them.
 * Equal findings are counted and the number of different ones is limited, so a flood cannot exhaust memory.
 */
import { replaceFile } from "../disk/replace-file.ts";
import { readFileSync } from "node:fs";
import {
  type DetectorFeed,
  type DetectorFinding,
  type DetectorReport,
  FINDING_LENGTH_MAX,
  FINDINGS_PER_REPORT_MAX,
} from "@redoubt/shared";
import { z } from "zod";
import { tryWrite } from "../disk/file-systems.ts";
import { FileFollower, positionSchema } from "./file-follower.ts";
import { createLineReader, type LineReader } from "./formats.ts";

const POLL_MS = 500;
/** The size of one read, so that the agent stays responsive. With the pause, this is at most 10 MB a second. */
const PORTION_BYTES = 512 * 1024;
const PAUSE_MS = 50;
/** A line that is not understood may come from any file, so whatever looks like a key is masked. */
const TOKEN = /[\w+=-]{20,}/g;

const findingSchema = z.object({ severity: z.enum(["notice", "warning"]), text: z.string(), count: z.number() });
const foundSchema = z.object({ number: z.number(), findings: z.array(findingSchema), more: z.number() });
const savedSchema = z.object({
  file: z.string(),
  position: positionSchema.optional(),
  /** Reported to the manager, but not acknowledged yet. */
  told: foundSchema.optional(),
  waiting: foundSchema,
});
type Saved = z.infer<typeof savedSchema>;
type Found = z.infer<typeof foundSchema>;

const none = (): Found => ({ number: 0, findings: [], more: 0 });
const isNone = ({ findings, more }: Found): boolean => findings.length === 0 && more === 0;

export interface FeedParts {
  readonly feed: DetectorFeed;
  /** The file that stores the read position. */
  readonly stateFile: string;
  /** Called when there is a new finding. */
  readonly onFound: () => void;
}

export class FollowedFeed {
  readonly feed: DetectorFeed;
  readonly #parts: FeedParts;
  readonly #follower: FileFollower;
  readonly #reader: LineReader;
  #told: Found | undefined;
  #waiting: Found;
  #lastNumber = 0;
  #saved = "";
  #problem: string | null = "it has not been opened yet";
  #lastLineAt: number | null = null;
  #lines = 0;
  #unreadable = 0;
  #lastUnreadable: string | undefined;
  #skippedBytes = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(parts: FeedParts) {
    this.#parts = parts;
    this.feed = parts.feed;
    this.#reader = createLineReader(parts.feed.detector);
    const saved = readSaved(parts.stateFile, parts.feed.file);
    this.#told = saved?.told;
    this.#waiting = saved?.waiting ?? none();
    this.#follower = new FileFollower({
      file: parts.feed.file,
      position: saved?.position,
      onLine: (line) => this.#read(line),
      onTooLong: () => {
        this.#unreadable++;
      },
      onSkipped: (bytes) => this.#skipped(bytes),
    });
    void this.#poll();
  }

  get report(): DetectorReport {
    return {
      feedId: this.feed.feedId,
      problem: this.#problem,
      lastLineAt: this.#lastLineAt,
      lines: this.#lines,
      unreadable: this.#unreadable,
      lastUnreadable: this.#lastUnreadable?.replace(TOKEN, "…"),
      skippedBytes: this.#skippedBytes,
      found: this.#told,
    };
  }

  /** The manager has recorded the findings with this number. */
  taken(number: number): void {
    if (this.#told?.number !== number) return;
    this.#told = undefined;
    this.#report();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#follower.close().catch(() => undefined);
  }

  async #poll(): Promise<void> {
    let hasMore = false;
    try {
      hasMore = await this.#follower.poll(PORTION_BYTES);
      const absence =
        this.#follower.position === undefined ? "the file does not exist yet" : "the file no longer exists";
      this.#problem = this.#follower.isMissing ? absence : null;
    } catch (error) {
      this.#problem = error instanceof Error ? error.message : String(error);
      await this.#follower.close().catch(() => undefined);
    }
    if (this.#isClosed) return;
    this.#report();
    this.#timer = setTimeout(() => void this.#poll(), hasMore ? PAUSE_MS : POLL_MS);
  }

  #read(line: string): void {
    this.#lines++;
    this.#lastLineAt = Date.now();
    const finding = this.#reader(line);
    if (finding === "unreadable") {
      this.#unreadable++;
      this.#lastUnreadable = line.slice(0, FINDING_LENGTH_MAX);
    } else if (finding !== null) this.#note({ ...finding, text: finding.text.slice(0, FINDING_LENGTH_MAX), count: 1 });
  }

  #skipped(bytes: number): void {
    this.#skippedBytes += bytes;
    // An attacker who can write to the file could hide a finding in a flood.
    this.#note({ severity: "warning", text: "lines were skipped because too much was written at once", count: 1 });
  }

  #note(finding: DetectorFinding): void {
    const { findings } = this.#waiting;
    const same = findings.find(({ text }) => text === finding.text);
    if (same) same.count++;
    else if (findings.length < FINDINGS_PER_REPORT_MAX) findings.push({ ...finding });
    else this.#waiting.more++;
  }

  #report(): void {
    if (this.#told === undefined && !isNone(this.#waiting)) {
      this.#lastNumber = Math.max(this.#lastNumber + 1, Date.now());
      this.#told = { ...this.#waiting, number: this.#lastNumber };
      this.#waiting = none();
      this.#parts.onFound();
    }
    this.#save();
  }

  #save(): void {
    const saved: Saved = {
      file: this.feed.file,
      position: this.#follower.position,
      told: this.#told,
      waiting: this.#waiting,
    };
    const text = JSON.stringify(saved);
    if (text === this.#saved) return;
    const { stateFile } = this.#parts;
    tryWrite(() => {
      replaceFile(stateFile, text, { mode: 0o600, flush: false, folderMode: 0o777 });
      this.#saved = text;
    });
  }
}

/** Undefined if no state was saved for this file. */
function readSaved(stateFile: string, file: string): Saved | undefined {
  try {
    const saved = savedSchema.safeParse(JSON.parse(readFileSync(stateFile, "utf8"))).data;
    return saved?.file === file ? saved : undefined;
  } catch {
    return undefined;
  }
}
