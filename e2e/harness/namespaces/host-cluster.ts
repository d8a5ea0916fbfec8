/** A Redoubt cluster on test hosts, set up with the commands of docs/operate/hosts.md. See e2e/hosts/README.md. */
import { strict as assert } from "node:assert";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach } from "vitest";
import type { WebhookReceiver } from "../../support/webhook-receiver.ts";
import { Cluster, type ConsoleAccess } from "../cluster.ts";
import type { CommandOptions, Ended } from "../command.ts";
import type { Caller } from "../http.ts";
import { until } from "../wait.ts";
import type { Host } from "./host.ts";
import { ManagerPorts } from "./manager-ports.ts";
import type { Network } from "./network.ts";
import { addressOf } from "./switch.ts";

export const ALL_ROLES = "manager,regulator,master,replica,execution,acceptance";
/** Hosts 1 to this number are behind the load balancer, whether or not they exist. */
const BALANCED_HOSTS = 8;
const POLL_MS = 500;

export interface StartOptions {
  /** The hosts 1 to this number. The first is the node `node-1`, and the others are named after their hosts. */
  readonly hosts: number;
  /** Two regulators, and two managers on the hosts 1 and 2 with databases on the outside host. */
  readonly failover?: boolean;
  /** `--roles` by host number. */
  readonly roles?: Readonly<Record<number, string>>;
  /** More flags of `redoubt up`. */
  readonly flags?: readonly string[];
}

export interface Invitation {
  readonly token: string;
  readonly joinAddress: string;
}

/** The output of `redoubt up --json` on a first host. Secrets are null after the first start. */
interface Started {
  readonly client: { readonly key: string | null };
  readonly console: Omit<ConsoleAccess, "password"> & { readonly password: string | null };
  readonly waiting?: string;
}

/** Its clients are on the outside host, behind HAProxy. Its command line, API and console are those of `managerHost`. */
export class HostCluster extends Cluster {
  readonly #openNetwork: () => Promise<Network>;
  readonly #ports = new ManagerPorts(() => this.#managerHosts.find((host) => host !== this.#cutOff));
  readonly #hosts = new Set<Host>();
  #network: Network | undefined;
  #cutOff: Host | undefined;
  #receiver: WebhookReceiver | undefined;

  constructor(network: () => Promise<Network>) {
    super();
    this.#openNetwork = network;
  }

  command(args: readonly string[], options?: CommandOptions): Promise<Ended> {
    return this.managerHost.command(args, options);
  }

  protected async administrator(): Promise<Caller> {
    const key = readFileSync(join(this.managerHost.data, "secrets", "admin-token"), "utf8").trim();
    return { url: `http://127.0.0.1:${this.network.portBase + 2}`, key };
  }

  get network(): Network {
    return this.#network ?? assert.fail("the cluster has not started");
  }

  get #managerHosts(): Host[] {
    return [...this.#hosts].filter((host) => host.isUp && existsSync(join(host.data, "secrets", "admin-token")));
  }

  /** The first host with a manager that is neither off nor cut off. Its manager may be a backup. */
  get managerHost(): Host {
    return this.#managerHosts.find((host) => host !== this.#cutOff) ?? assert.fail("no manager's host is up");
  }

  /** Starts the first host, joins the others, and waits until every server is up. The placement can differ between runs. */
  async start({ hosts: count, failover = false, roles = {}, flags = [] }: StartOptions): Promise<Host[]> {
    const network = await this.#openNetwork();
    const hosts = await network.hosts(count);
    const [first, ...others] = hosts as [Host, ...Host[]];
    const rolesOf = ({ number }: Host): string[] => {
      const chosen = roles[number] ?? (failover && number === 2 ? ALL_ROLES : undefined);
      return chosen === undefined ? [] : ["--roles", chosen];
    };
    if (failover) {
      first.environment.REDOUBT_DATABASE_URL_MANAGER = await network.outside.database("manager");
      first.environment.REDOUBT_DATABASE_URL_AUTH = await network.outside.database("auth");
    }
    const degrees = failover ? ["--degree", "traffic-regulator=2", "--degree", "configuration-manager=2"] : [];
    await this.up(first, ["--expect-nodes", String(count), ...rolesOf(first), ...degrees, ...flags]);
    await until("the administration API answers", 15_000, () => this.status());
    await Promise.all(others.map(async (host) => this.join(host, await this.invite(host.name, rolesOf(host)))));
    await this.ready();
    return hosts;
  }

  /** Runs `redoubt up` as a first host that others can join, with a new folder or an existing one. */
  async up(host: Host, flags: readonly string[] = []): Promise<Started> {
    const isNew = this.#network === undefined;
    this.#network = await this.#openNetwork();
    const { outside, portBase } = this.#network;
    const started = await host.redoubt<Started>(
      ...["up", "--detach", "--port-base", String(portBase), "--address", host.address, "--admin-address", "0.0.0.0"],
      ...["--client-address", "0.0.0.0", "--trust-proxy", outside.host.address, ...flags],
    );
    this.#hosts.add(host);
    this.#ports.disconnect();
    this.caller.key = started.client.key ?? this.caller.key;
    Object.assign(this.access, started.console, { password: started.console.password ?? this.access.password });
    if (!isNew) return started;
    for (const port of [portBase + 1, portBase + 2]) await this.#ports.open(port);
    const numbers = Array.from({ length: BALANCED_HOSTS }, (_, index) => index + 1);
    const balanced = numbers.map((number) => ({ name: `host-${number}`, address: addressOf(number) }));
    this.caller.url = (await outside.balance(portBase, balanced)).url;
    return started;
  }

  invite(name: string, flags: readonly string[] = []): Promise<Invitation> {
    return this.managerHost.redoubt("node", "invite", name, ...flags);
  }

  /** Runs `redoubt join`, which may fail. */
  tryJoin(host: Host, { token, joinAddress }: Invitation): Promise<Ended> {
    const file = join(host.disk, "join.token");
    writeFileSync(file, `${token}\n`);
    this.#hosts.add(host);
    return host.command(["join", joinAddress, "--token-file", file, "--address", host.address, "--detach"]);
  }

  async join(host: Host, invitation: Invitation): Promise<void> {
    const { code, stderr } = await this.tryJoin(host, invitation);
    assert.equal(code, 0, `${host.name} could not join: ${stderr}`);
  }

  /** Boots a killed host, and runs `redoubt up` as its systemd unit would. */
  async restart(host: Host): Promise<void> {
    await host.boot();
    await host.redoubt("up", "--detach");
  }

  /** Partitions the host from these hosts: by default from all, and from the outside. */
  async cutOff(host: Host, others?: readonly Host[]): Promise<void> {
    this.#cutOff = host;
    this.#ports.disconnect();
    await this.network.partition([host], others);
  }

  async heal(): Promise<void> {
    await this.network.heal();
    this.#cutOff = undefined;
  }

  /** Retries, because a manager that has lost its lease restarts when its host is reachable again. */
  #nodes() {
    return until("the list of nodes", 30_000, () => this.api.cluster.nodes.query(), POLL_MS);
  }

  async hostOf(node: string): Promise<Host> {
    const nodes = await this.#nodes();
    const address = nodes.find(({ name }) => name === node)?.address;
    return [...this.#hosts].find((host) => host.address === address) ?? assert.fail(`there is no node ${node}`);
  }

  /** The node of a host that has only one. */
  async nodeOf({ name, address }: Host): Promise<string> {
    const nodes = await this.#nodes();
    return nodes.find((node) => node.address === address)?.name ?? assert.fail(`${name} is not in the cluster`);
  }

  /** Subscribes the outside host's receiver to all alerts. */
  async alerts(): Promise<WebhookReceiver> {
    const { url, receiver } = await this.network.outside.alertReceiver();
    await this.subscribe({ url, received: receiver.received });
    this.#receiver = receiver;
    return receiver;
  }

  /** Gives the outside host an API token, after which `redoubt` there administers the cluster over HTTPS. */
  async remoteHost(): Promise<Host> {
    const { outside, portBase } = this.network;
    const { token } = await this.api.tokens.create.mutate({ name: "ada", role: "admin", lifetimeSeconds: null });
    const caFile = join(outside.host.disk, "certificate.pem");
    writeFileSync(caFile, await this.managerHost.shell('cat "$REDOUBT_DATA/ca/certificate.pem"'));
    Object.assign(outside.host.environment, {
      REDOUBT_API_URL: this.#managerHosts.map(({ address }) => `https://${address}:${portBase + 97}`).join(),
      REDOUBT_API_TOKEN: token,
      REDOUBT_CA_FILE: caFile,
    });
    return outside.host;
  }

  /** Keeps the alerts with the logs, for the reader of a failed run. */
  saveAlerts(): void {
    const texts = this.#receiver?.received.map(({ text }) => text);
    if (texts) writeFileSync(join(this.network.outside.host.disk, "alerts.txt"), texts.join("\n"));
  }

  close(): void {
    this.#ports.close();
  }
}

/** A cluster for the enclosing file or `describe`. Nothing runs until `start` or `up` is called. */
export function useHostCluster(network: () => Promise<Network>): HostCluster {
  const cluster = new HostCluster(network);
  afterEach(() => cluster.saveAlerts());
  afterAll(() => cluster.close());
  return cluster;
}
