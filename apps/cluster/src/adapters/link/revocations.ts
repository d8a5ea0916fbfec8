/**
 * The serial numbers of revoked certificates, shared by all links of a process.
 *
 * The configuration manager pushes them, and links close the connections that use a newly revoked certificate. The set
 * stays bounded because certificates expire within a day, and the owner passes the whole current list to `replace`.
 */
type Listener = () => void;

export class Revocations {
  #serials = new Set<string>();
  readonly #listeners = new Set<Listener>();

  has(serial: string): boolean {
    return this.#serials.has(serial);
  }

  /** Adds serial numbers (upper-case hex). */
  add(serials: Iterable<string>): void {
    const before = this.#serials.size;
    for (const serial of serials) this.#serials.add(serial.toUpperCase());
    if (this.#serials.size > before) for (const listener of this.#listeners) listener();
  }

  /** Replaces the whole list. */
  replace(serials: Iterable<string>): void {
    this.#serials = new Set();
    this.add(serials);
  }

  /** Calls `listener` after each addition until the function returned is called. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
