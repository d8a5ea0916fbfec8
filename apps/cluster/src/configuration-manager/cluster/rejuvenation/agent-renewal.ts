/**
 * Restarts node agents one at a time. The manager writes new keys and tells an agent to exit, and another node's agent
 * starts it again (node-agent/agents-keeper.ts). Its servers keep running, but are not restarted if they crash during
 * that short gap.
 */
import type { ProcessOrderMessage } from "@redoubt/shared";
import type { NodeView, Registry } from "../../membership/registry.ts";
import { type Wait, working } from "../../membership/waits.ts";

/** After this timeout the next agent is restarted. An agent that stays down raises the usual alert. */
const BACK_LIMIT_MS = 60_000;

export interface AgentRenewalParts {
  readonly registry: Pick<Registry, "nodes" | "node">;
  readonly send: (node: string, order: ProcessOrderMessage) => void;
  readonly periodMs: () => number;
}

/** In a container, a new agent often has the PID of the previous one. */
const processOf = ({ pid, startedAt }: NodeView): string => `${pid} ${startedAt}`;

export class AgentRenewal {
  readonly #parts: AgentRenewalParts;
  readonly #asked = new Set<string>();
  #renewal: { readonly node: string; readonly process: string; readonly since: number } | undefined;

  constructor(parts: AgentRenewalParts) {
    this.#parts = parts;
  }

  get names(): string[] {
    return this.#parts.registry.nodes.map(({ name }) => name);
  }

  get due(): string[] {
    return this.#parts.registry.nodes.filter((node) => this.#isDue(node)).map(({ name }) => name);
  }

  ask(nodes: readonly string[]): void {
    for (const node of nodes) this.#asked.add(node);
  }

  isAsked(node: string): boolean {
    return this.#asked.has(node);
  }

  isInProgress(node: string): boolean {
    return this.#renewal?.node === node;
  }

  /** Undefined unless an agent is being replaced, or one is due while a node is down. */
  get wait(): Wait | undefined {
    if (this.#renewal) return working(`waiting for the new agent of ${this.#renewal.node}`);
    const down = this.#parts.registry.nodes.filter(({ state }) => state === "down").map(({ name }) => name);
    if (down.length === 0 || this.due.length === 0) return undefined;
    const detail = `waiting for ${down.join(", ")}: agents are restarted only while all nodes are up`;
    return { state: "blocked", detail, subject: down[0] };
  }

  /** True while an agent is being replaced. */
  step(mayRestart: (node: string) => boolean = () => true): boolean {
    const { registry, send } = this.#parts;
    if (this.#renewal) {
      const { node, process, since } = this.#renewal;
      const now = registry.node(node);
      const isBack = now?.state === "up" && processOf(now) !== process;
      if (!isBack && performance.now() - since < BACK_LIMIT_MS) return true;
      this.#renewal = undefined;
    }
    const { nodes } = registry;
    // Only when all agents are up: two down at once would weaken the ring that restarts them.
    const next = nodes.every(({ state }) => state === "up")
      ? nodes.find((node) => this.#isDue(node) && mayRestart(node.name))
      : undefined;
    if (!next) return false;
    const { name } = next;
    this.#asked.delete(name);
    this.#renewal = { node: name, process: processOf(next), since: performance.now() };
    send(name, { kind: "processOrder", server: name, incarnation: "", action: "shutDown" });
    return true;
  }

  #isDue({ name, startedAt }: NodeView): boolean {
    const periodMs = this.#parts.periodMs();
    return this.#asked.has(name) || (periodMs > 0 && startedAt !== null && Date.now() - startedAt >= periodMs);
  }
}
