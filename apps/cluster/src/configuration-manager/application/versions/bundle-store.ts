/**
 * The bundles on the manager's node, and the bundles derived from them. A version whose indexes are not stored under the names
 * that it declares is served by a derived bundle: the same code, with the stored names in its contract (ADR 0046).
 */
import { join } from "node:path";
import {
  builderContract,
  buildScopeOf,
  type ChangedPart,
  type ContractJson,
  declaredName,
  type IndexChange,
  localPrefixesOf,
  planIndexChange,
  type StoredFindings,
  storedTypes,
  withEarlierLogouts,
} from "@redoubt/application/internal";
import { type LoadedApplication, loadApplication, readManifest } from "../../../applications/load-application.ts";
import { deriveBundle } from "../../../applications/packed-bundle.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { Build } from "./build-state.ts";
import type { ApplicationProblem } from "./types.ts";

/** How a bundle would take over the stored indexes. */
export interface Takeover {
  readonly source: string;
  readonly change: IndexChange;
  /** The contracts that have served, the active one last. */
  readonly served: readonly ContractJson[];
  readonly number: number;
}

const partName = ({ kind, stored }: ChangedPart): string => `${kind} ${declaredName(stored).replaceAll("+", ", ")}`;

export const titleOf = (part: ChangedPart): string => `${partName(part)} of ${part.type}`;

export function planTakeover(
  served: readonly ContractJson[],
  source: string,
  target: ContractJson,
  number: number,
  findings?: StoredFindings,
): Takeover {
  const change = planIndexChange(storedTypes(served), withEarlierLogouts(served, target), number, findings);
  return { source, change, served, number };
}

export function takeoverNotes({ change: { built, dropped, moved, checked } }: Takeover): ApplicationProblem[] {
  const noteOn = (message: string) => (part: ChangedPart) => ({
    where: `object ${part.type}`,
    field: part.kind === "index" ? "indexes" : "unique",
    message: `${partName(part)} ${message}`,
  });
  const isReplaced = (part: ChangedPart): boolean => built.some((each) => titleOf(each) === titleOf(part));
  const linked = "its objects join the linked ones, which one execution server holds; this cannot be undone";
  return [
    ...built.map(noteOn("will be built from the stored objects before the version is activated")),
    ...dropped.filter((part) => !isReplaced(part)).map(noteOn("will be dropped")),
    ...checked.map((type) => ({
      where: `object ${type}`,
      field: "invariants",
      message: "the stored objects will be checked before the version is activated",
    })),
    ...moved.map((type) => ({ where: `object ${type}`, field: "linked", message: linked })),
  ];
}

export class BundleStore {
  readonly #folder: string;
  readonly #contracts = new Map<string, ContractJson>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  contractOf(hash: string): ContractJson {
    const contract = this.#contracts.get(hash) ?? this.load(hash);
    this.#contracts.set(hash, contract);
    return contract;
  }

  /** Reads the bundle from disk. Throws unless it is intact. */
  load(hash: string): ContractJson {
    return this.bundle(hash).contract;
  }

  bundle(hash: string): LoadedApplication {
    try {
      return loadApplication(join(this.#folder, hash));
    } catch {
      throw new AdministrationError("not-found", `hash: there is no intact bundle ${hash} on this node.`, "hash");
    }
  }

  /** The uploaded bundle that this one is, or was derived from. */
  sourceOf(hash: string): { readonly hash: string; readonly contract: ContractJson } {
    const contract = this.load(hash);
    return contract.source === undefined
      ? { hash, contract }
      : { hash: contract.source, contract: this.load(contract.source) };
  }

  /** The hash of the bundle that serves the version. */
  async serving({ source, change: { contract } }: Takeover): Promise<string> {
    const isAsDeclared = JSON.stringify(contract) === JSON.stringify(this.load(source));
    return isAsDeclared ? source : deriveBundle(source, { ...contract, source }, this.#folder);
  }

  /**
   * A bundle that deletes the pages which releases up to 0.4.0 stored for local indexes. Nothing maintains them, so they
   * would keep the values of deleted objects. Undefined if there can be none.
   * @param deployed the active version last
   */
  async pageRemover(deployed: readonly string[], number: number) {
    const served = deployed.map((hash) => this.contractOf(hash));
    const prefixes = [...localPrefixesOf(storedTypes(served).values()).keys()];
    if (prefixes.length === 0 || deployed.every((hash) => readManifest(join(this.#folder, hash)).format > 1)) return;
    const active = served.at(-1) as ContractJson;
    const source = active.source ?? (deployed.at(-1) as string);
    const contract = builderContract(active, { scanned: [], obsolete: prefixes, abandoned: [] }, number, false);
    return { builder: await deriveBundle(source, { ...contract, source }, this.#folder), prefixes };
  }

  async builder({
    source,
    change,
    served,
    number,
  }: Takeover): Promise<Pick<Build, "builder" | "scope" | "builds" | "drops">> {
    const { scanned, obsolete, abandoned } = buildScopeOf(storedTypes(served), change, number);
    const scope = { scanned: [...scanned], obsolete: [...obsolete], abandoned: [...abandoned] };
    const base = change.contract;
    const spansClusters = change.moved.length > 0 || change.checked.some((type) => !base.objects[type]?.linked);
    const contract = { ...builderContract(base, scope, number, spansClusters), source };
    const builder = await deriveBundle(source, contract, this.#folder);
    const builds = [...change.built.map(titleOf), ...change.checked.map((type) => `invariants of ${type}`)];
    return { builder, scope, builds, drops: change.dropped.map(titleOf).filter((title) => !builds.includes(title)) };
  }
}
