/** Streams the primary's logs to standbys: first what they lack, then new records every few milliseconds, and heartbeats when idle. */
import { LogFeed, type LogSource } from "@redoubt/protocol";
import type { FollowLogsMessage, LogRecordsMessage, LogStateMessage, ServerName } from "@redoubt/shared";
import type { ServerProcess } from "../runtime/server-process.ts";

const TOGETHER_MS = 10;
const SIGN_OF_LIFE_MS = 250;

export class LogServer {
  readonly #server: Pick<ServerProcess, "send">;
  readonly #feed: LogFeed;
  #timer: NodeJS.Timeout | undefined;
  #beat: NodeJS.Timeout | undefined;
  #isLeaving = false;

  constructor(server: Pick<ServerProcess, "send" | "onStop">, source: LogSource) {
    this.#server = server;
    this.#feed = new LogFeed(source);
    server.onStop(async () => {
      clearTimeout(this.#timer);
      clearInterval(this.#beat);
    });
  }

  appended(record: Uint8Array): void {
    this.#feed.appended(record);
  }

  ask(from: ServerName, question: FollowLogsMessage): void {
    const answer = this.#feed.answer(from, question, performance.now());
    if (answer) this.#send(from, answer);
    this.#beat ??= setInterval(() => this.#notify(), SIGN_OF_LIFE_MS);
  }

  /** To be called after every step of the core. */
  stepped(): void {
    if (this.#timer === undefined && this.#feed.hasUpdates) this.#timer = setTimeout(() => this.#notify(), TOGETHER_MS);
  }

  /** Records that each standby lacks, as counters of a health report. */
  get lags(): Record<string, number> {
    const followers = this.#feed.followers(performance.now());
    return Object.fromEntries(
      followers.flatMap(({ server, lag }) => (lag === undefined ? [] : [[`lag.${server}`, lag]])),
    );
  }

  #notify(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const { to, message } of this.#feed.answerWaiting()) this.#send(to, message);
  }

  /** Announces to the standbys that this primary stops. False when none of them has a complete copy. */
  announceLeaving(): boolean {
    this.#isLeaving = true;
    this.#notify();
    return Object.keys(this.lags).length > 0;
  }

  #send(to: ServerName, message: LogRecordsMessage | LogStateMessage): void {
    this.#server.send(to, this.#isLeaving && message.kind === "logRecords" ? { ...message, isLeaving: true } : message);
  }
}
