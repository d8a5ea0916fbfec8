/** The loaded application versions, each with its contract, routes and validators. */
import { type ContractJson, sendsCode } from "@redoubt/application/internal";
import type { RegulatedApplication } from "@redoubt/protocol";
import { type ServedContract, serveContract } from "../applications/served-contract.ts";
import type { ComponentBasis } from "../server-base/component.ts";
import { RECEIVE_OPERATION } from "./http/routing/incoming-webhooks.ts";

export class ServedVersions {
  readonly #served: Map<string, ServedContract>;
  readonly #first: ServedContract;
  readonly #effects = new Map<string, readonly string[]>();

  /** @param onNew called for each version that is loaded later */
  constructor({ applications, hasher }: ComponentBasis, onNew: (application: RegulatedApplication) => void) {
    this.#served = new Map(applications.all.map((each) => [each.hash, serveContract(each, hasher)]));
    const [first] = this.#served.values();
    if (!first) throw new Error("a regulator has at least the version its cluster was made with");
    this.#first = first;
    for (const { contract } of applications.all) this.#noteEffects(contract);
    applications.onLoaded((loaded) => {
      this.#noteEffects(loaded.contract);
      const version = serveContract(loaded, hasher);
      // There is one candidate at a time.
      if (loaded.isCandidate)
        for (const [hash, { regulated }] of this.#served) if (regulated.isCandidate) this.#served.delete(hash);
      this.#served.set(loaded.hash, version);
      onNew(version.regulated);
    });
  }

  #noteEffects({ operations, effects: declared = {} }: ContractJson): void {
    const add = (operation: string, names: readonly string[]) =>
      this.#effects.set(operation, [...new Set([...this.effectsOf(operation), ...names])]);
    for (const { name, effects = {}, account } of Object.values(operations))
      add(name, sendsCode(account) ? [account.effect] : Object.keys(effects));
    for (const { name, kind } of Object.values(declared)) if (kind === "incoming") add(RECEIVE_OPERATION, [name]);
  }

  /** Some version has a route with `verify`. */
  get hasWebhooks(): boolean {
    return this.effectsOf(RECEIVE_OPERATION).length > 0;
  }

  /** Names of the effects that an operation may emit in any version. */
  effectsOf(operation: string): readonly string[] {
    return this.#effects.get(operation) ?? [];
  }

  get all(): readonly ServedContract[] {
    return [...this.#served.values()];
  }

  get hashes(): string[] {
    return [...this.#served.keys()];
  }

  /** Falls back to the first version. */
  of(hash: string | undefined): ServedContract {
    return (hash === undefined ? undefined : this.#served.get(hash)) ?? this.#first;
  }

  /** For a new core. */
  get forCore(): { readonly application: RegulatedApplication; readonly otherVersions: RegulatedApplication[] } {
    const others = this.all.filter((version) => version !== this.#first);
    return { application: this.#first.regulated, otherVersions: others.map(({ regulated }) => regulated) };
  }
}
