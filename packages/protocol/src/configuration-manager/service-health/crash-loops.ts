/** Recognises servers that restarting does not repair. */
import type { ServerName } from "@redoubt/shared";

const CRASHES = 5;
const WINDOW_MS = 5 * 60_000;
/** A shorter burst is no loop yet. If it stops the service, the outage is reported first. */
const SPAN_MS = 30_000;
const STABLE_MS = 60_000;
const KEPT_MAX = 1_000;

export class CrashLoops {
  readonly #crashes = new Map<ServerName, number[]>();
  /** Servers in a loop, with when each was last seen not working. */
  readonly #looping = new Map<ServerName, number>();

  /** The number of recent crashes if this one starts a loop; else undefined. */
  crashed(server: ServerName, nowMs: number): number | undefined {
    if (this.#looping.has(server)) {
      this.#looping.set(server, nowMs);
      return undefined;
    }
    const earlier = (this.#crashes.get(server) ?? []).filter((atMs) => nowMs - atMs <= WINDOW_MS);
    const crashes = [...earlier, nowMs].slice(-KEPT_MAX);
    this.#crashes.set(server, crashes);
    if (crashes.length < CRASHES || nowMs - (crashes[0] ?? nowMs) < SPAN_MS) return undefined;
    this.resume(server, nowMs);
    return crashes.length;
  }

  /** Continues a loop that an earlier observer reported. */
  resume(server: ServerName, nowMs: number): void {
    this.#crashes.delete(server);
    this.#looping.set(server, nowMs);
  }

  /** Forgets crashes that another incident covers. */
  forgetCrashes(): void {
    this.#crashes.clear();
  }

  /** Ends and returns the loops of servers that have not been failing for a minute. */
  recovered(nowMs: number, isFailing: (server: ServerName) => boolean): ServerName[] {
    const ended: ServerName[] = [];
    for (const [server, failedAtMs] of this.#looping) {
      if (isFailing(server)) this.#looping.set(server, nowMs);
      else if (nowMs - failedAtMs >= STABLE_MS) ended.push(server);
    }
    for (const server of ended) this.#looping.delete(server);
    return ended;
  }
}
