/** Decides which configuration manager a server or an agent obeys. */
import type { DirectoryMessage, ServerName } from "@redoubt/shared";
import type { WireMessage } from "./wire.ts";

const OF_ANY_MANAGER: ReadonlySet<string> = new Set(["directory", "membership", "serverHealth"]);

/** A manager that holds a lease adds its epoch to every message (ADR 0040). */
export type FencedMessage = WireMessage & { managerEpoch?: number };

export class ManagerFence {
  /** The active manager, as last announced. */
  manager: ServerName | undefined;
  #version = -1;
  #epoch = 0;

  /** False if the directory is not newer than the current one. Epochs decide, and within one epoch versions. */
  takeDirectory({ version, manager, managerEpoch = this.#epoch }: DirectoryMessage): boolean {
    if (managerEpoch < this.#epoch || (managerEpoch === this.#epoch && version <= this.#version)) return false;
    this.#epoch = managerEpoch;
    this.#version = version;
    this.manager = manager;
    return true;
  }

  /** False for a message of a superseded manager. Removes the epoch from a command, which may end up in a journal. */
  admits(message: FencedMessage, sender: ServerName): boolean {
    const { kind, managerEpoch } = message;
    if (managerEpoch !== undefined) {
      if (managerEpoch < this.#epoch) return false;
      if (kind !== "directory") delete message.managerEpoch;
    }
    return this.manager === undefined || sender === this.manager || OF_ANY_MANAGER.has(kind);
  }
}
