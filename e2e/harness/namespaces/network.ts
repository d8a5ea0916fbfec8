/** Test hosts for a vitest file. See e2e/hosts/README.md. */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, beforeEach } from "vitest";
import { projectRoot } from "../../../tooling/setup/workspaces.mjs";
import { outputOf, startCommand } from "../command.ts";
import { closeConnections } from "../http.ts";
import { scratch, step } from "../suite.ts";
import { Host } from "./host.ts";
import { type Layout, Namespaces, whyNoNamespaces } from "./namespaces.ts";
import { Outside } from "./outside.ts";
import { type Package, unpackMissing } from "./packages.ts";
import { HOSTS_MAX, OUTSIDE, Switch } from "./switch.ts";

const NEWEST_POSTGRES = "ls -d /usr/lib/postgresql/*/bin/initdb | sort -V | tail -n 1 | xargs dirname";

export interface NetworkOptions {
  /** Debian packages besides iproute2 and PostgreSQL. The default is HAProxy. */
  readonly packages?: readonly Package[];
  /** More folders that every host sees read-only, such as another release. Read at each boot. */
  readonly readOnly?: readonly string[];
}

export class Network {
  /** A block of 100 ports that is also free on the test's loopback. */
  readonly portBase: number;
  readonly outside: Outside;
  readonly #switch: Switch;
  readonly #hosts = new Map<number, Host>();
  readonly #newHost: (number: number, name: string) => Host;

  private constructor(portBase: number, own: Switch, layoutOf: (name: string) => Layout, postgres: string) {
    const environment = { REDOUBT_POSTGRES: postgres };
    this.portBase = portBase;
    this.#switch = own;
    this.#newHost = (number, name) => new Host(number, layoutOf(name), own, environment);
    this.outside = new Outside(this.#newHost(OUTSIDE, "outside"), postgres);
  }

  static async open({ data, portBase }: typeof scratch, { packages = ["haproxy"], readOnly = [] }: NetworkOptions) {
    const overlay = await unpackMissing(["iproute2", "postgresql", ...packages], join(data, "packages"));
    const stage = join(data, "stage");
    for (const folder of [stage, join(data, "switch")]) mkdirSync(folder, { recursive: true });
    const layoutOf = (hostName: string): Layout => ({
      hostName,
      stage,
      overlay,
      disk: join(data, hostName),
      get readOnly() {
        return [resolve(projectRoot), ...readOnly];
      },
    });
    const own = await Namespaces.open(layoutOf("switch"));
    const postgres = await outputOf("PostgreSQL", startCommand([...own.enter, "/bin/sh", "-c", NEWEST_POSTGRES]));
    const network = new Network(portBase, await Switch.open(own), layoutOf, postgres);
    await network.outside.host.boot();
    return network;
  }

  /** The host `host-NUMBER` at 10.77.0.NUMBER. It is booted when it is first asked for. */
  async host(number: number): Promise<Host> {
    if (number < 1 || number > HOSTS_MAX) throw new Error(`hosts are numbered from 1 to ${HOSTS_MAX}`);
    const known = this.#hosts.get(number);
    if (known) return known;
    const host = this.#newHost(number, `host-${number}`);
    this.#hosts.set(number, host);
    await host.boot();
    return host;
  }

  /** The hosts 1 to `count`. */
  hosts(count: number): Promise<Host[]> {
    return Promise.all(Array.from({ length: count }, (_, index) => this.host(index + 1)));
  }

  /** Silently drops all packets between `some` and `others`. By default, `others` is every other host and the outside. */
  partition(some: readonly Host[], others?: readonly Host[]): Promise<void> {
    const rest = others ?? [...this.#hosts.values(), this.outside.host].filter((host) => !some.includes(host));
    const numbers = (hosts: readonly Host[]): number[] => hosts.map(({ number }) => number);
    return this.#switch.cut(numbers(some), numbers(rest));
  }

  /** Ends all partitions. */
  heal(): Promise<void> {
    return this.#switch.heal();
  }

  /** Delays each packet between two hosts, but not to or from the outside host. 0 ends the delay. */
  delay(oneWayMs: number): Promise<void> {
    return this.#switch.delay(oneWayMs);
  }

  async close(): Promise<void> {
    closeConnections();
    await Promise.all([...this.#hosts.values(), this.outside].map((each) => each.close()));
    await this.#switch.close();
  }
}

/**
 * A network for the enclosing file or `describe`, made when it is first needed and removed at the end. Without the
 * rights for namespaces, the tests are skipped with the reason.
 * @param subfolder for a file that uses several networks
 */
export function useNetwork(options: NetworkOptions = {}, subfolder = "hosts"): () => Promise<Network> {
  const problem = whyNoNamespaces();
  let network: Network | undefined;
  beforeEach(({ skip, task }) => {
    if (problem !== undefined) process.stderr.write(`Skipped "${task.name}": ${problem}\n`);
    skip(problem !== undefined, problem);
  });
  afterAll(() => network?.close());
  return step(async () => {
    network = await Network.open({ ...scratch, data: join(scratch.data, subfolder) }, options);
    return network;
  });
}
