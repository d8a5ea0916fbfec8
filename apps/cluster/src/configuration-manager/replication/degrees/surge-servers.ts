/**
 * Surge servers: temporary servers that keep a component fault-tolerant while one of its servers is down. They are
 * recorded as an ordinary degree change attributed to rejuvenation, so the next manager knows to remove them.
 */
import type { ManagerOpening } from "@redoubt/database";
import { keepsState, type ServerComponent } from "@redoubt/protocol";
import { SERVER_COMPONENTS, type ServerName } from "@redoubt/shared";
import type { Actor } from "../../api/actor.ts";
import { serversOf } from "./degree-run.ts";
import type { Degrees } from "./degrees.ts";
import { policies } from "./policies.ts";

/** Groups that keep state grow by two, or they would tolerate no more than before. */
const countFor = (component: ServerComponent): number => (keepsState(component) ? 2 : 1);

export class SurgeServers {
  readonly #degrees: Pick<Degrees, "wantedOf" | "plan" | "apply" | "plans">;
  readonly #added = new Map<ServerComponent, readonly ServerName[]>();
  #components: ReadonlySet<string> = new Set();

  constructor(degrees: Pick<Degrees, "wantedOf" | "plan" | "apply" | "plans">) {
    this.#degrees = degrees;
  }

  /** Derives from the stored degrees which components have surge servers. */
  take(rows: ManagerOpening["degrees"]): void {
    const those = rows.filter(
      ({ decidedBy, deciderKind }) => deciderKind === "policy" && decidedBy === policies.surgeStart.name,
    );
    this.#components = new Set(those.map(({ component }) => component));
  }

  /** Finds those that an earlier manager added. A rejuvenation may replace the manager while they are still needed. */
  async open(rows: ManagerOpening["degrees"]): Promise<void> {
    this.take(rows);
    for (const component of SERVER_COMPONENTS.filter((each) => this.has(each)))
      this.#added.set(component, serversOf(await this.#degrees.plans.lastApplied(component, "persistently"), "start"));
  }

  has(component: ServerComponent): boolean {
    return this.#components.has(component);
  }

  serversOf(component: ServerComponent): readonly ServerName[] {
    return this.has(component) ? (this.#added.get(component) ?? []) : [];
  }

  /** Those that need no history. A single regular master cannot be restarted unless the temporary ones have it. */
  get withoutHistory(): ServerName[] {
    const masters = this.serversOf("state-master");
    const hasOthers = this.#degrees.wantedOf("state-master") - masters.length > 1;
    return [...this.serversOf("state-replica"), ...(hasOthers ? masters : [])];
  }

  /** Resolves once the change has started; rejects with the reason if surge servers cannot be added. */
  async begin(component: ServerComponent): Promise<void> {
    await this.#changeBy(component, countFor(component), policies.surgeStart);
  }

  async end(component: ServerComponent): Promise<void> {
    const added = serversOf(await this.#degrees.plans.lastApplied(component), "start");
    await this.#changeBy(component, -countFor(component), policies.surgeEnd, added);
  }

  async #changeBy(
    component: ServerComponent,
    difference: number,
    actor: Actor,
    preferred?: readonly string[],
  ): Promise<void> {
    const target = this.#degrees.wantedOf(component) + difference;
    const plan = await this.#degrees.plan({ component, unit: "count", target }, actor, preferred);
    await this.#degrees.apply({ planId: plan.planId, version: plan.version }, actor);
    this.#added.set(component, serversOf(plan, "start"));
  }
}
