/**
 * Runs drills in a live cluster, one at a time. On an audited command, the manager starts the drill as a separate
 * process, serves its requests until it has a verdict, and then cleans up. Drills are refused unless the setting
 * `drills` allows them.
 */
import { fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { ServerComponent } from "@redoubt/protocol";
import { type ServerName, trimOldest } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import { inheritedEnvironment } from "../../../env.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { DrillLeft } from "../../storage/drill-record.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import { removeMessages } from "./drill-ledger.ts";
import {
  type DrillAssignment,
  type DrillOrder,
  type FromDrill,
  fromDrillSchema,
  type ToDrill,
} from "./drill-orders.ts";
import type { DrillResult, DrillRun } from "./types.ts";

/** Some drills wait for every server to be rejuvenated. */
const LIMIT_MS = 10 * 60_000;
/** The timeout for a run of several drills. */
const LONG_LIMIT_MS = 30 * 60_000;
/** Scenes (S1, S2, …) set up a fault for an external test, and last as long as that test. */
const SCENE_LIMIT_MS = 2 * 3_600_000;
const RUNS_KEPT_MAX = 100;
const RUNS_SHOWN = 5;
const FOLLOW_MS = 200;
const ENTRY = "drills/run.js";
/** What a drill may ask for while it runs. */
export interface DrillTools {
  readonly replaceServer: (server: ServerName, entry: string | undefined, isLasting?: boolean) => boolean;
  readonly drain: (servers: readonly ServerName[]) => void;
  readonly endDrain: (servers: readonly ServerName[]) => void;
  readonly addClient: (client: string, roles: readonly string[]) => Promise<{ client: string; key: string }>;
  readonly revokeClient: (client: string) => Promise<void>;
  readonly unblock: (host: string) => Promise<void>;
  readonly readObject: (object: string) => Promise<void>;
  readonly renew: (servers: readonly ServerName[]) => void;
  readonly wantedOf: (component: ServerComponent) => number;
  readonly wantServers: (component: ServerComponent, count: number) => Promise<void>;
  readonly currentVersion: () => string;
  readonly deploy: (hash: string) => Promise<void>;
  readonly rollBack: () => Promise<void>;
  readonly status: () => Promise<unknown>;
  readonly onHost: (server: ServerName, action: string, input: string) => Promise<string>;
  readonly convictions: () => unknown;
  readonly dismiss: (server: ServerName) => Promise<void>;
}

export interface DrillRunsParts extends BaseParts<"log" | "feed"> {
  readonly isAllowed: () => boolean;
  readonly assignment: Omit<DrillAssignment, "drillId" | "drill">;
  /** Where this manager runs. */
  readonly node: string;
  readonly memory: MemoryPart<"drills">;
  readonly recordProcess: (pid: number) => void;
  /** The progress of a run that another manager started. Never rejects. */
  readonly follow: (left: DrillLeft) => Promise<{ readonly isAlive: boolean; readonly messages: readonly FromDrill[] }>;
  readonly tools: DrillTools;
}

const isScene = (drill: string): boolean => /^S\d/.test(drill);

interface Running {
  readonly end: () => void;
  readonly isScene: boolean;
  readonly left: DrillLeft;
}

export class DrillRuns {
  readonly #parts: DrillRunsParts;
  readonly #runs = new Map<string, DrillRun>();
  #running: Running | undefined;

  constructor(parts: DrillRunsParts) {
    this.#parts = parts;
    const left = parts.memory.value.drill;
    if (!left) return;
    const { drillId, drill, startedAt } = left;
    this.#remember({ drillId, drill, state: "running", startedAt, results: [], error: null });
    this.#running = { end: () => undefined, isScene: isScene(drill), left };
  }

  close(): void {
    this.#running?.end();
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Follows a run that the previous manager started, and cleans up when it ends. */
  async resume(): Promise<void> {
    const running = this.#running;
    if (!running) return;
    const { drillId } = running.left;
    for (let isAlive = true; isAlive;) {
      const progress = await this.#parts.follow(running.left);
      isAlive = progress.isAlive;
      const run = this.#runs.get(drillId);
      // The messages are reread from the beginning.
      if (run?.state === "running") this.#runs.set(drillId, { ...run, results: [] });
      for (const message of progress.messages) this.#handle(drillId, message);
      if (isAlive) await pause(FOLLOW_MS);
    }
    this.#finish(drillId, { state: "failed", error: "the configuration manager was replaced while it ran" });
    await this.#cleanUp(running);
  }

  start(drill: string, actor: Actor): DrillRun {
    const entry = join(import.meta.dirname, "..", "..", "..", ENTRY);
    if (!this.#parts.isAllowed())
      throw new AdministrationError(
        "refused",
        "Drills are turned off, because they inject faults and store test data that clients can see. On a test cluster, turn them on with: redoubt config set drills=true",
      );
    if (!existsSync(entry)) throw new AdministrationError("unavailable", "This installation does not include drills.");
    if (this.#running?.isScene) this.#endScene(this.#running);
    if (this.#running) throw new AdministrationError("conflict", "Another drill is running; wait for its verdict.");
    const drillId = randomUUID();
    const run: DrillRun = {
      drillId,
      drill,
      state: "running",
      startedAt: new Date().toISOString(),
      results: [],
      error: null,
    };
    this.#remember(run);
    this.#parts.log.warn({ drill, drillId, by: actor.name }, "starting a drill");
    this.#launch(entry, run);
    return run;
  }

  result(drillId: string): DrillRun {
    const run = this.#runs.get(drillId);
    if (!run) throw new AdministrationError("not-found", "There is no such drill.", "drillId");
    return run;
  }

  /** The latest runs that this manager knows of, newest first. */
  recent(): DrillRun[] {
    return [...this.#runs.values()]
      .filter(({ drill }) => !isScene(drill))
      .slice(-RUNS_SHOWN)
      .reverse();
  }

  #launch(entry: string, { drillId, drill, startedAt }: DrillRun): void {
    const { assignment, node, feed, recordProcess } = this.#parts;
    const child = fork(entry, [JSON.stringify({ ...assignment, drillId, drill } satisfies DrillAssignment)], {
      env: inheritedEnvironment(),
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      // In its own process group, so that it survives this manager.
      detached: true,
    });
    if (child.pid !== undefined) recordProcess(child.pid);
    const running: Running = {
      end: () => void child.kill("SIGKILL"),
      isScene: isScene(drill),
      left: { drillId, drill, node, startedAt, touched: [], drained: [], clients: [], degrees: {}, isDeployed: false },
    };
    this.#running = running;
    this.#write(running.left);
    const send = (message: ToDrill): void => {
      if (child.connected) child.send(message);
    };
    const unsubscribe = feed.subscribe((event) => send({ kind: "event", event }));
    const limitMs = running.isScene ? SCENE_LIMIT_MS : /ALL|,/.test(drill) ? LONG_LIMIT_MS : LIMIT_MS;
    const limit = setTimeout(() => {
      this.#finish(drillId, { state: "failed", error: `no verdict within ${limitMs / 1000} s` });
      child.kill("SIGKILL");
    }, limitMs);
    child.on("message", (message) => void this.#take(drillId, running, message, send));
    child.once("exit", (code, signal) => {
      clearTimeout(limit);
      unsubscribe();
      this.#finish(drillId, {
        state: "failed",
        error: `the drill ended without a verdict (${signal ?? `exit code ${code}`})`,
      });
      void this.#cleanUp(running);
    });
    child.once("error", (error) => this.#finish(drillId, { state: "failed", error: error.message }));
  }

  async #take(drillId: string, running: Running, message: unknown, send: (message: ToDrill) => void): Promise<void> {
    const parsed = fromDrillSchema.safeParse(message);
    if (!parsed.success) {
      this.#parts.log.warn({ problem: parsed.error.message }, "a drill sent an unknown message");
      return;
    }
    const received = parsed.data;
    if (received.kind !== "order") return this.#handle(drillId, received);
    try {
      send({ kind: "answer", id: received.id, ok: true, value: await this.#carryOut(running, received.order) });
    } catch (error) {
      send({ kind: "answer", id: received.id, ok: false, error: messageOf(error) });
    }
  }

  #handle(drillId: string, received: FromDrill): void {
    if (received.kind === "result") this.#note(drillId, received.result);
    else if (received.kind === "done") this.#finish(drillId, { state: "done" });
    else if (received.kind === "failed") this.#finish(drillId, { state: "failed", error: received.error });
  }

  async #carryOut({ left }: Running, order: DrillOrder): Promise<unknown> {
    const { tools } = this.#parts;
    switch (order.kind) {
      case "replaceServer":
        this.#keep(left, "touched", [order.server], true);
        if (!tools.replaceServer(order.server, order.entry, order.lasting))
          throw new Error(`there is no server named ${order.server}`);
        return null;
      case "restoreServer":
        if (!tools.replaceServer(order.server, undefined)) throw new Error(`there is no server named ${order.server}`);
        this.#keep(left, "touched", [order.server], false);
        return null;
      case "drain":
        this.#keep(left, "drained", order.servers, true);
        tools.drain(order.servers);
        return null;
      case "endDrain":
        tools.endDrain(order.servers);
        this.#keep(left, "drained", order.servers, false);
        return null;
      case "addClient":
        this.#keep(left, "clients", [order.client], true);
        return tools.addClient(order.client, order.roles);
      case "revokeClient":
        await tools.revokeClient(order.client);
        this.#keep(left, "clients", [order.client], false);
        return null;
      case "unblock":
        return tools.unblock(order.host).then(() => null);
      case "readObject":
        return tools.readObject(order.object).then(() => null);
      case "status":
        return tools.status();
      case "onHost":
        return tools.onHost(order.server, order.action, order.input);
      case "convictions":
        return tools.convictions();
      case "dismiss":
        return tools.dismiss(order.server).then(() => null);
      case "currentVersion":
        return tools.currentVersion();
      default:
        return this.#change(left, order);
    }
  }

  /** Commands that administrators can also give. */
  async #change(
    left: DrillLeft,
    order: Extract<DrillOrder, { kind: "renew" | "wantServers" | "deploy" | "rollBack" }>,
  ): Promise<null> {
    const { tools } = this.#parts;
    if (order.kind === "renew") tools.renew(order.servers);
    else if (order.kind === "wantServers") {
      left.degrees[order.component] ??= tools.wantedOf(order.component);
      this.#write(left);
      await tools.wantServers(order.component, order.count);
    } else {
      const isDeployed = order.kind === "deploy";
      if (isDeployed) {
        left.isDeployed = true;
        this.#write(left);
        await tools.deploy(order.hash);
      } else {
        await tools.rollBack();
        left.isDeployed = false;
        this.#write(left);
      }
    }
    return null;
  }

  #keep(left: DrillLeft, what: "touched" | "drained" | "clients", names: readonly string[], isThere: boolean): void {
    const others = left[what].filter((name) => !names.includes(name));
    left[what] = isThere ? [...others, ...names] : others;
    this.#write(left);
  }

  #write(left: DrillLeft): void {
    if (this.#running?.left !== left) return;
    this.#parts.memory.value.drill = left;
    this.#parts.memory.write();
  }

  /** Ends a scene without restoring its servers, which the next run replaces. */
  #endScene(running: Running): void {
    running.left.touched = [];
    running.end();
    this.#running = undefined;
  }

  /** Undoes the drill: restores honest servers, revokes its clients, and restores the degrees and the version. */
  async #cleanUp(running: Running): Promise<void> {
    const { tools, assignment, memory } = this.#parts;
    const { left } = running;
    tools.endDrain(left.drained);
    for (const server of left.touched) tools.replaceServer(server, undefined);
    for (const client of left.clients) await tools.revokeClient(client).catch(() => undefined);
    if (left.isDeployed) await tools.rollBack().catch(() => undefined);
    for (const [component, count] of Object.entries(left.degrees) as [ServerComponent, number][])
      if (tools.wantedOf(component) !== count) await tools.wantServers(component, count).catch(() => undefined);
    if (this.#running !== running) return;
    this.#running = undefined;
    memory.value.drill = undefined;
    memory.write();
    removeMessages(assignment.data, left.drillId);
  }

  #note(drillId: string, result: DrillResult): void {
    const run = this.#runs.get(drillId);
    if (run?.state === "running") this.#runs.set(drillId, { ...run, results: [...run.results, result] });
  }

  #finish(drillId: string, end: Pick<DrillRun, "state"> & Partial<Pick<DrillRun, "error">>): void {
    const run = this.#runs.get(drillId);
    if (run?.state === "running") this.#runs.set(drillId, { ...run, ...end });
  }

  #remember(run: DrillRun): void {
    this.#runs.set(run.drillId, run);
    trimOldest(this.#runs, RUNS_KEPT_MAX);
  }
}
