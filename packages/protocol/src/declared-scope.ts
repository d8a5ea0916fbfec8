/**
 * The objects that a request may touch according to its input and ticket: exact names, and prefixes where stored data
 * selects the object.
 */
import type { AccessMode, DeclaredAccess } from "./application-port.ts";

export class DeclaredScope {
  readonly #named = new Map<string, AccessMode>();
  readonly #prefixes: DeclaredAccess[] = [];

  constructor(declared: readonly DeclaredAccess[]) {
    for (const entry of declared) {
      if (entry.prefix) this.#prefixes.push(entry);
      else this.#named.set(entry.object, entry.mode);
    }
  }

  /** The most that may be done to the object; undefined when it is outside the scope. */
  modeOf(object: string): AccessMode | undefined {
    let mode = this.#named.get(object);
    for (const entry of this.#prefixes)
      if (object.startsWith(entry.object) && (mode === undefined || entry.mode === "write")) mode = entry.mode;
    return mode;
  }

  /** The object may be fetched only if the request's lookups, queries and references lead to it. */
  needsResolving(object: string): boolean {
    if (this.#named.has(object)) return false;
    return !this.#prefixes.some((entry) => entry.prefix === "index" && object.startsWith(entry.object));
  }
}
