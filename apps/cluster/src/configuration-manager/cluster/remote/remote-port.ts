/** Keeps the HTTPS port in line with the cluster's settings. */
import { isDeepStrictEqual } from "node:util";
import type { RemoteSettings } from "../../../runtime/configuration/remote-file.ts";
import type { PendingServer } from "../../../runtime/configuration/setting-changes.ts";
import { type RemoteParts, type ServedRemote, serveRemote } from "./serve-remote.ts";

/** The call that changed the settings may have come through this port, and its reply must get out first. */
const REPLY_MS = 500;

export class RemotePort {
  readonly #self: string;
  readonly #wanted: () => RemoteSettings | undefined;
  #parts: Omit<RemoteParts, "settings"> | undefined;
  #settings: RemoteSettings | undefined;
  #served: ServedRemote | undefined;
  #switching: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  /** @param self this manager */
  constructor(self: string, wanted: () => RemoteSettings | undefined) {
    this.#self = self;
    this.#wanted = wanted;
  }

  get pending(): PendingServer[] {
    const server = this.#self;
    if (!isDeepStrictEqual(this.#settings, this.#wanted()))
      return [{ server, state: "waiting", detail: "its HTTPS port is being changed" }];
    const problem = this.#served?.problem();
    return problem ? [{ server, state: "blocked", detail: `its HTTPS port cannot be opened: ${problem}` }] : [];
  }

  open(parts: Omit<RemoteParts, "settings">): Promise<void> {
    this.#parts = parts;
    return this.#follow();
  }

  settingsChanged(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#follow(), REPLY_MS);
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#parts = undefined;
    await this.#switching;
    await this.#served?.close();
  }

  #follow(): Promise<void> {
    this.#switching = this.#switching.then(async () => {
      const [parts, settings] = [this.#parts, this.#wanted()];
      if (!parts || isDeepStrictEqual(settings, this.#settings)) return;
      await this.#served?.close();
      this.#served = settings && (await serveRemote({ ...parts, settings }));
      this.#settings = settings;
    });
    return this.#switching;
  }
}
