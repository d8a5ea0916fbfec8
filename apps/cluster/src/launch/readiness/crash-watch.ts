/** Notices during a start that processes which the cluster cannot do without crash again and again. */
import type { ServerReport } from "@redoubt/shared";
import { RefusedError } from "../../runtime/command-errors.ts";

const CRASHES_MAX = 5;
/** A cause such as a port that is still in use passes sooner. */
const LOOP_MS = 15_000;
/** A process that has lived for this long is no longer in a loop. */
const RECOVERED_MS = 30_000;

export type WatchedProcess = Pick<ServerReport, "server" | "lastExit"> & { readonly component: string };

/** Its message already has the cause. */
export class CrashLoopError extends RefusedError {}

interface Loop {
  readonly crashes: number;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly cause: string;
}

const isByMajority = (component: string): boolean => component === "state-master" || component === "state-replica";

export class CrashWatch {
  readonly #since: number;
  readonly #loops = new Map<string, Loop>();

  /** @param since earlier exits belong to an earlier run, in epoch milliseconds */
  constructor(since: number) {
    this.#since = since;
  }

  /**
   * Takes the agents' current reports. Returns a server whose crashes leave its group unable to work.
   * @param isComplete false if other hosts have further servers
   */
  look(reports: readonly WatchedProcess[], now: number, isComplete: boolean): (Loop & { server: string }) | undefined {
    for (const { server, lastExit } of reports) {
      const known = this.#loops.get(server);
      if (!lastExit || lastExit.isOrdered || lastExit.at < this.#since || lastExit.at === known?.lastAt) continue;
      const { crashes = 0, firstAt = lastExit.at } = known && lastExit.at - known.lastAt < RECOVERED_MS ? known : {};
      this.#loops.set(server, { crashes: crashes + 1, firstAt, lastAt: lastExit.at, cause: lastExit.cause });
    }
    const looping = reports.flatMap(({ server, component }) => {
      const loop = this.#loops.get(server);
      if (!loop || loop.crashes < CRASHES_MAX || loop.lastAt - loop.firstAt < LOOP_MS) return [];
      return now - loop.lastAt < RECOVERED_MS ? { ...loop, server, component } : [];
    });
    return looping.find(({ component }) => {
      if (!isComplete && component !== "configuration-manager") return false;
      const countIn = (list: readonly { component: string }[]) =>
        list.filter((each) => each.component === component).length;
      return countIn(looping) >= (isByMajority(component) ? countIn(reports) / 2 : countIn(reports));
    });
  }
}
