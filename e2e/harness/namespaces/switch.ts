/**
 * The network between test hosts: a bridge in a namespace of its own, with no route outside. Each host has a permanent
 * neighbour entry for every address. The entry names the peer itself, nobody (a partition), or the switch, which routes
 * the packet through the delay line. No ARP request can fail, so a dead or partitioned peer is completely silent.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { outputOf, PATH, startCommand } from "../command.ts";
import type { Namespaces } from "./namespaces.ts";

export const NETWORK = "10.77.0.0/24";
export const HOSTS_MAX = 16;
export const OUTSIDE = 100;
const SWITCH = 254;
const NOBODY = 253;
const NUMBERS = [...Array.from({ length: HOSTS_MAX }, (_, index) => index + 1), OUTSIDE];
const DELAY_LINE = fileURLToPath(new URL("delay-line.mjs", import.meta.url));

export const addressOf = (number: number): string => `10.77.0.${number}`;
const macOf = (number: number): string => `02:77:00:00:00:${number.toString(16).padStart(2, "0")}`;
const neighbour = (number: number, via: number, device: string): string =>
  `neigh replace ${addressOf(number)} lladdr ${macOf(via)} dev ${device} nud permanent`;

const ip = (where: Namespaces, lines: readonly string[]): Promise<string> =>
  outputOf("ip", startCommand([...where.enterNetwork, "ip", "-batch", "-"], { input: `${lines.join("\n")}\n` }));

const ROUTE_THROUGH_DELAY = `cd /proc/sys/net/ipv4; echo 1 > ip_forward
  for file in conf/*/rp_filter conf/*/send_redirects; do echo 0 > $file; done
  ip link set delay txqueuelen 10000 up; ip route add default dev delay table 100; ip rule add iif hosts lookup 100`;

export class Switch {
  readonly #own: Namespaces;
  readonly #plugged = new Map<number, Namespaces>();
  /** Pairs of host numbers, in both orders. */
  readonly #cut = new Set<string>();
  #delayLine: ChildProcessWithoutNullStreams | undefined;
  #isDelayed = false;

  private constructor(own: Namespaces) {
    this.#own = own;
  }

  static async open(own: Namespaces): Promise<Switch> {
    await ip(own, [
      `link add hosts address ${macOf(SWITCH)} type bridge`,
      `address add ${addressOf(SWITCH)}/24 dev hosts`,
      "link set hosts up",
      ...NUMBERS.map((number) => neighbour(number, number, "hosts")),
    ]);
    return new Switch(own);
  }

  async plug(number: number, host: Namespaces): Promise<void> {
    await ip(this.#own, [
      `link add port${number} type veth peer name eth0 address ${macOf(number)} netns ${host.pid}`,
      `link set port${number} master hosts up`,
    ]);
    const own = ["link set lo up", `address add ${addressOf(number)}/24 dev eth0`, "link set eth0 up"];
    await ip(host, [...own, ...this.#neighboursOf(number)]);
    this.#plugged.set(number, host);
  }

  async unplug(number: number): Promise<void> {
    if (this.#plugged.delete(number)) await ip(this.#own, [`link delete port${number}`]);
  }

  /** Drops all packets between the two groups, in both directions. */
  async cut(some: readonly number[], others: readonly number[]): Promise<void> {
    for (const one of some) for (const other of others) this.#cut.add(`${one} ${other}`).add(`${other} ${one}`);
    await this.#apply();
  }

  async heal(): Promise<void> {
    this.#cut.clear();
    await this.#apply();
  }

  async delay(oneWayMs: number): Promise<void> {
    this.#isDelayed = oneWayMs > 0;
    if (this.#isDelayed) await this.#setDelay(oneWayMs);
    await this.#apply();
  }

  async close(): Promise<void> {
    this.#delayLine?.stdin.destroy();
    await this.#own.close();
  }

  async #setDelay(oneWayMs: number): Promise<void> {
    const isNew = this.#delayLine === undefined;
    const [command = "", ...words] = this.#own.enter;
    this.#delayLine ??= spawn(command, [...words, process.execPath, DELAY_LINE], { env: { PATH }, detached: true });
    if (isNew) this.#delayLine.stderr.pipe(process.stderr);
    this.#delayLine.stdin.write(`${oneWayMs}\n`);
    await once(this.#delayLine.stdout, "data", { signal: AbortSignal.timeout(30_000) });
    if (isNew) await outputOf("routing", startCommand([...this.#own.enter, "/bin/sh", "-ec", ROUTE_THROUGH_DELAY]));
  }

  async #apply(): Promise<void> {
    await Promise.all([...this.#plugged].map(([number, host]) => ip(host, this.#neighboursOf(number))));
  }

  #neighboursOf(own: number): string[] {
    return NUMBERS.filter((peer) => peer !== own).map((peer) => {
      const isDelayed = this.#isDelayed && own !== OUTSIDE && peer !== OUTSIDE;
      return neighbour(peer, this.#cut.has(`${own} ${peer}`) ? NOBODY : isDelayed ? SWITCH : peer, "eth0");
    });
  }
}
