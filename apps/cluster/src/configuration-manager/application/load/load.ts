/** Shows who loads the cluster, and keeps the administrators' weights and rate limits, which the regulator applies. */

import { isIP } from "node:net";
import { setTimeout } from "node:timers/promises";
import type { ContractJson } from "@redoubt/application/internal";
import type { ManagerOpening } from "@redoubt/database";
import { normaliseAddress } from "@redoubt/protocol";
import {
  anonymousAddressOf,
  anonymousPrincipal,
  callerClasses,
  isSystemPrincipal,
  isUserPrincipal,
  type LoadPolicy,
  type LoadReport,
  loadScopes,
  type PasswordLoad,
} from "@redoubt/shared";
import { z } from "zod";
import { type Actor, AdministrationError, UnconfirmedOrder } from "../../api/actor.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ManagerDatabase } from "../../storage/database.ts";

const SETTING = "load-policies";
/** Callers, classes and operations that have a weight or a rate limit. @limit Administration */
const LOAD_POLICIES_MAX = 1_000;
const CONFIRM_TIMEOUT_MS = 6_000;
const CONFIRM_RETRY_MS = 100;

const WEIGHT = "expected a number from 0.01 to 100";
const LIMIT = "expected a whole number from 1 to 100000";

export const loadPolicySchema = z.object({
  scope: z.enum(loadScopes, `expected one of ${loadScopes.join(", ")}`),
  name: z.string().min(1, "expected a name").max(200, "expected at most 200 characters"),
  weight: z.number(WEIGHT).min(0.01, WEIGHT).max(100, WEIGHT).optional(),
  rate: z
    .object({ limit: z.int(LIMIT).min(1, LIMIT).max(100_000, LIMIT), seconds: z.int().min(1).max(86_400) })
    .optional(),
});

type Subject = Pick<LoadPolicy, "scope" | "name">;

export interface LoadView {
  /** Both are null while no regulator reports them. */
  readonly usage: LoadReport | null;
  readonly passwords: PasswordLoad | null;
  readonly policies: readonly LoadPolicy[];
}

export interface LoadParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly registry: Pick<Registry, "server">;
  readonly regulator: Pick<RegulatorLink, "name" | "setLoadPolicies">;
  readonly clients: { list(): Promise<readonly { readonly client: string }[]> };
  readonly applications: { readonly contracts: readonly Pick<ContractJson, "operations">[] };
}

export class Load {
  readonly #parts: LoadParts;
  #policies: readonly LoadPolicy[] = [];
  /** Changes are saved one after the other, because each writes the whole list. */
  #saving: Promise<unknown> = Promise.resolve();

  constructor(parts: LoadParts) {
    this.#parts = parts;
  }

  /** Must precede the first configuration, which would otherwise remove the regulator's policies. */
  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#policies = z.array(loadPolicySchema).safeParse(settings.get(SETTING)).data ?? [];
    this.#parts.regulator.setLoadPolicies(this.#policies);
  }

  get #health() {
    const view = this.#parts.registry.server(this.#parts.regulator.name);
    return view?.state === "down" ? undefined : view?.health;
  }

  show(): LoadView {
    const { load = null, passwords = null } = this.#health?.operations ?? {};
    return { usage: load, passwords, policies: this.#policies };
  }

  /** Replaces what was set for this subject, and returns that as `replaced`. */
  async set(wanted: LoadPolicy, actor: Actor): Promise<LoadPolicy & { replaced?: LoadPolicy }> {
    const policy = { ...wanted, name: nameOf(wanted) };
    const { scope, name, weight, rate } = policy;
    if (weight === undefined && !rate) throw invalid("weight", "expected a weight, a rate or both");
    if (rate && (scope === "class" ? name === "system" : isSystemPrincipal(name) || name.startsWith("$")))
      throw invalid("rate", "the system's own work can have a weight, but no rate limit");
    await this.#checkName(policy);
    const replaced = await this.#change(policy, [policy], actor);
    return { ...policy, ...(replaced && { replaced }) };
  }

  async remove(wanted: Subject, actor: Actor): Promise<Subject> {
    const subject = { scope: wanted.scope, name: nameOf(wanted) };
    await this.#change(subject, [], actor);
    return subject;
  }

  async #checkName({ scope, name }: Subject): Promise<void> {
    const { applications, clients } = this.#parts;
    if (scope === "class" && !callerClasses.some((each) => each === name))
      throw invalid("name", `expected one of ${callerClasses.join(", ")}`);
    if (scope === "operation" && !applications.contracts.some(({ operations }) => Object.hasOwn(operations, name)))
      throw invalid("name", `the application has no operation ${name}`);
    if (scope !== "caller" || isUserPrincipal(name) || isSystemPrincipal(name) || addressIn(name)) return;
    if (!(await clients.list()).some(({ client }) => client === name))
      throw invalid("name", "expected the name of a client, user:ID or anonymous:ADDRESS");
  }

  async #change({ scope, name }: Subject, added: readonly LoadPolicy[], actor: Actor): Promise<LoadPolicy | undefined> {
    const saved = this.#saving.then(async () => {
      const former = this.#policies.find((each) => each.scope === scope && each.name === name);
      const others = this.#policies.filter((each) => each !== former);
      if (added.length === 0 && !former)
        throw new AdministrationError("not-found", `name: nothing is set for the ${scope} ${name}.`, "name");
      if (others.length >= LOAD_POLICIES_MAX)
        throw new AdministrationError(
          "refused",
          `There are ${LOAD_POLICIES_MAX} weights and rate limits; remove some first.`,
        );
      const policies = [...others, ...added];
      await this.#parts.database.answering((store) => store.settings.set(SETTING, policies, actor.name, new Date()));
      this.#policies = policies;
      return { former, version: this.#parts.regulator.setLoadPolicies(policies) };
    });
    this.#saving = saved.catch(() => undefined);
    const { former, version } = await saved;
    await this.#confirm(version);
    return former;
  }

  async #confirm(version: number): Promise<void> {
    const deadline = performance.now() + CONFIRM_TIMEOUT_MS;
    while ((this.#health?.counters.configurationVersion ?? 0) < version) {
      if (performance.now() >= deadline)
        throw new UnconfirmedOrder(
          "The change is saved, but the traffic regulator has not confirmed it. It takes effect when the regulator is back.",
        );
      await setTimeout(CONFIRM_RETRY_MS);
    }
  }
}

const invalid = (field: string, cause: string): AdministrationError =>
  new AdministrationError("invalid", `${field}: ${cause}.`, field);

function addressIn(principal: string): string | undefined {
  const address = anonymousAddressOf(principal)?.replace(/\/64$/, "");
  return address !== undefined && isIP(address) !== 0 ? address : undefined;
}

/** An address as the regulator spells it. */
function nameOf({ scope, name }: Subject): string {
  const address = scope === "caller" ? addressIn(name) : undefined;
  return address === undefined ? name : anonymousPrincipal(normaliseAddress(address));
}
