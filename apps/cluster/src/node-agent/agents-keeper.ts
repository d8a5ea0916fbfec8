/**
 * Node agents on one machine restart each other. An agent has no parent process, and the manager may crash together
 * with the agent on its node.
 *
 * The nodes form a ring, in the order of the cluster file. A dead agent is restarted by its nearest live predecessor,
 * so exactly one agent is responsible. Restarts stop during cluster shutdown, which the launcher signals with a file.
 * If all agents die at once, as in a power cut, `redoubt up` is needed.
 */
import { existsSync } from "node:fs";
import { isAlive, type ProcessRecord, readProcessRecord } from "../adapters/supervisor/index.ts";
import { untilStep } from "../runtime/in-step.ts";
import { LifeLine } from "./life-line.ts";

const POLL_MS = 50;
/** The polling interval while the life line would signal the nearest live agent's exit immediately. */
const HELD_POLL_MS = 2_000;
/** For this long after a start, the launcher may still be starting agents, so only those that exited are restarted. */
const LAUNCH_MS = 20_000;
const PAUSE_FIRST_MS = 250;
/** The longest back-off for an agent that keeps exiting. */
const PAUSE_MAX_MS = 30_000;
/** An agent that lived this long beyond its back-off is restarted without delay. */
const SETTLED_AFTER_MS = 10_000;

export interface AgentsKeeperParts {
  /** This agent's node. */
  readonly node: string;
  /** All nodes in the order of the cluster's file. */
  readonly nodes: readonly string[];
  readonly runDirectory: string;
  /** The file that signals a cluster shutdown. */
  readonly exitFile: string;
  /** The path of a node agent's socket (life-line.ts). */
  readonly lifeLine: (node: string) => string;
  readonly start: (node: string) => Promise<ProcessRecord>;
  readonly onRestart: (node: string) => void;
  readonly onFailure: (node: string, error: unknown) => void;
}

/**
 * The nodes whose agents this one must restart, nearest first.
 * @param isGone whether a node's agent has exited
 */
export function agentsInCare(
  node: string,
  nodes: readonly string[],
  isGone: (node: string) => boolean,
): readonly string[] {
  const after = othersAfter(node, nodes);
  const alive = after.findIndex((other) => !isGone(other));
  return alive === -1 ? after : after.slice(0, alive);
}

function othersAfter(node: string, nodes: readonly string[]): readonly string[] {
  const own = nodes.indexOf(node);
  return [...nodes.slice(own + 1), ...nodes.slice(0, own)];
}

export class AgentsKeeper {
  readonly #parts: AgentsKeeperParts;
  readonly #lifeLine = new LifeLine(() => this.#pollIn(POLL_MS));
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  readonly #starts = new Map<string, { readonly at: number; readonly pauseMs: number }>();
  /** Nodes whose agent has been seen. An agent started from here loses its process record when it exits. */
  readonly #seen = new Set<string>();
  readonly #startedAt = performance.now();
  #isBusy = false;

  constructor(parts: AgentsKeeperParts) {
    this.#parts = parts;
    this.#pollIn(POLL_MS);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#lifeLine.close();
  }

  #pollIn(pauseMs: number): void {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      void this.look();
      this.#pollIn(this.#lifeLine.isHeld ? untilStep(HELD_POLL_MS) : POLL_MS);
    }, pauseMs);
  }

  /** Restarts every exited agent that this one is responsible for. */
  async look(): Promise<void> {
    const { node, nodes, exitFile } = this.#parts;
    if (this.#isBusy || existsSync(exitFile)) return;
    this.#isBusy = true;
    try {
      const inCare = agentsInCare(node, nodes, (each) => this.#isGone(each));
      const nearest = othersAfter(node, nodes)[inCare.length];
      if (nearest !== undefined) this.#lifeLine.hold(this.#parts.lifeLine(nearest));
      for (const other of inCare) if (this.#mayStart(other)) await this.#start(other);
    } finally {
      this.#isBusy = false;
    }
  }

  #isGone(node: string): boolean {
    const record = readProcessRecord(this.#parts.runDirectory, node);
    if (record === undefined) return this.#seen.has(node) || performance.now() - this.#startedAt >= LAUNCH_MS;
    this.#seen.add(node);
    return !isAlive(record);
  }

  #mayStart(node: string): boolean {
    const last = this.#starts.get(node);
    return last === undefined || performance.now() - last.at >= last.pauseMs;
  }

  async #start(node: string): Promise<void> {
    const { start, onRestart, onFailure } = this.#parts;
    const last = this.#starts.get(node);
    const isFrequent = last !== undefined && performance.now() - last.at < last.pauseMs + SETTLED_AFTER_MS;
    this.#starts.set(node, {
      at: performance.now(),
      pauseMs: isFrequent ? Math.min(PAUSE_MAX_MS, 2 * last.pauseMs) : PAUSE_FIRST_MS,
    });
    try {
      await start(node);
      onRestart(node);
    } catch (error) {
      onFailure(node, error);
    }
  }
}
