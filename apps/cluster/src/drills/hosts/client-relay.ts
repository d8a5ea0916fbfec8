/** On several hosts, a drill's clients connect to a local port, which leads through a tunnel to the primary regulator's host. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { portsOf } from "../../runtime/ports.ts";
import { setTimeout as pause } from "node:timers/promises";
import type { ManagerChannel } from "../channel.ts";
import { Hosts } from "./hosts.ts";
import { enterTunnel, splice, type TunnelSettings } from "./tunnel.ts";

const FOLLOW_MS = 300;
/** Keeps the helper that holds a tunnel from exiting as idle. */
const KEEP_ALIVE_MS = 30_000;
const CONNECT_LIMIT_MS = 10_000;

export class ClientRelay {
  readonly #channel: ManagerChannel;
  readonly #hosts: Hosts;
  readonly #settings: TunnelSettings;
  /** By the host's address. */
  readonly #tunnels = new Map<string, { readonly server: string; readonly usedAtMs: number }>();
  #target = "";

  constructor(channel: ManagerChannel) {
    this.#channel = channel;
    this.#hosts = new Hosts(channel);
    this.#settings = { portBase: channel.assignment.portBase, key: randomBytes(32).toString("hex") };
  }

  /** Resolves with the URL for clients. Rejects if the regulator's host cannot be reached. */
  async open(): Promise<string> {
    await this.#follow();
    await this.#probe();
    void this.#keepFollowing();
    const relay = createServer({ noDelay: true }, (socket) =>
      splice(socket, enterTunnel(this.#target, this.#settings, socket.remoteAddress)),
    );
    await once(relay.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  }

  /** Without a manager nothing can be closed; the helpers then exit as idle. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#tunnels.values()].map(({ server }) => this.#hosts.on(server, "closeTunnel")));
  }

  async #keepFollowing(): Promise<void> {
    while (this.#channel.hasManager) {
      await pause(FOLLOW_MS);
      // The clients report a regulator that stays out of reach.
      await this.#follow().catch(() => undefined);
    }
  }

  async #follow(): Promise<void> {
    const { nodes } = await this.#channel.status();
    const regulators = nodes.flatMap(({ address, servers }) =>
      servers
        .filter(({ component, state }) => component === "traffic-regulator" && state === "up")
        .map(({ name, role }) => ({ server: name, role, address })),
    );
    const chosen = regulators.find(({ role }) => role === "primary") ?? regulators[0];
    if (!chosen) throw new Error("no traffic regulator is up");
    const { server, address } = chosen;
    const idleMs = performance.now() - (this.#tunnels.get(address)?.usedAtMs ?? Number.NEGATIVE_INFINITY);
    if (idleMs > KEEP_ALIVE_MS) {
      await this.#hosts.on(server, "openTunnel", this.#settings);
      this.#tunnels.set(address, { server, usedAtMs: performance.now() });
    }
    this.#target = address;
  }

  async #probe(): Promise<void> {
    const socket = enterTunnel(this.#target, this.#settings);
    try {
      await once(socket, "secureConnect", { signal: AbortSignal.timeout(CONNECT_LIMIT_MS) });
    } catch (error) {
      const { drillTunnel } = portsOf(this.#settings.portBase);
      throw new Error(
        `the manager's host cannot reach port ${drillTunnel} of ${this.#target}, which carries the drill's requests (${(error as NodeJS.ErrnoException).code}); allow that in the firewall or network policy`,
      );
    } finally {
      socket.destroy();
    }
  }
}
