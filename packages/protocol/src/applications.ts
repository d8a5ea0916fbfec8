/**
 * The application versions that a core has loaded. A request is judged to completion by the version named in its
 * ticket, so a core keeps every version it was given. Only the regulator knows which one is current.
 */
import type { ObjectClusterNumber } from "@redoubt/shared";
import type { ApplicationPort, LocalIndexPort } from "./application-port.ts";

export class Applications<Version extends ApplicationPort = ApplicationPort> {
  readonly #byVersion = new Map<string, Version>();
  /** Loaded only for dry runs. They have no say about the objects and operations of deployed versions. */
  readonly #candidates = new Map<string, Version>();
  #newestCandidate: Version | undefined;

  /** The initial version. */
  readonly first: Version;

  constructor(first: Version, others: readonly Version[] = []) {
    this.first = first;
    for (const application of [first, ...others]) this.add(application);
  }

  /** Returns false if the version was already loaded. */
  add(application: Version): boolean {
    if (this.#byVersion.has(application.version)) return false;
    if (application.isCandidate) this.#newestCandidate = application;
    (application.isCandidate ? this.#candidates : this.#byVersion).set(application.version, application);
    return true;
  }

  /** Undefined if the version is not loaded (yet). Accepts any string from a ticket. */
  of(version: string): Version | undefined {
    return this.#byVersion.get(version) ?? this.#candidates.get(version);
  }

  get deployed(): Version[] {
    return [...this.#byVersion.values()];
  }

  /** The definitions of these versions' local indexes, as far as the versions are loaded. */
  localIndexesOf(versions: Iterable<string> = this.#byVersion.keys()): string[] {
    return [...versions].flatMap((version) => this.of(version)?.data?.localIndexes ?? []);
  }

  openIndex(definition: string): LocalIndexPort | undefined {
    return this.deployed.find(({ data }) => data?.openIndex)?.data?.openIndex?.(definition);
  }

  /** True if any deployed version declares the operation read-only. */
  isReadOnly(operation: string): boolean {
    return [...this.#byVersion.values()].some((application) => application.isReadOnly(operation));
  }

  /**
   * The first version that knows the object answers. Versions differ only about a type that has become linked, which is
   * safe because every replica stores all object clusters and requests are routed by their own version.
   */
  clusterOf(object: string): ObjectClusterNumber | undefined {
    for (const application of this.#byVersion.values()) {
      const cluster = application.clusterOf(object);
      if (cluster !== undefined) return cluster;
    }
    return this.#newestCandidate?.clusterOf(object);
  }
}
