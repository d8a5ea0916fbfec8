/** A cluster on this machine, or one host of a cluster whose hosts are folders on loopback addresses. */
import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { Cluster, COMMAND_LIMIT_MS, type Server } from "./cluster.ts";
import { type CommandOptions, type Ended, outputOf, type Running, startCommand } from "./command.ts";
import type { Caller, Json } from "./http.ts";
import { isAlive, processesUsing, signalAll, startTicksOf } from "./processes.ts";
import { until } from "./wait.ts";

const DEV_LIMIT_MS = 60 * 60_000;

export interface LocalOptions {
  readonly data: string;
  /** The first of 100 free ports. */
  readonly portBase: number;
  /** Another built release. */
  readonly checkout?: string;
  /** The words that run Node.js, for example in a namespace or as another user. */
  readonly node?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
}

/** Earlier releases do not run on today's Node.js, so their checkouts have their own in `.node`. */
export function nodeOf(checkout: string): string {
  const own = resolve(checkout, ".node/env/bin/node");
  return existsSync(own) ? own : process.execPath;
}

export class LocalCluster extends Cluster {
  data: string;
  portBase: number;
  readonly #options: LocalOptions;
  #commands = new Set<Running>();

  constructor(options: LocalOptions) {
    super();
    this.data = resolve(options.data);
    this.portBase = options.portBase;
    this.#options = options;
  }

  /** The same cluster, reached in another way, such as with an earlier release's command. */
  with(options: Partial<LocalOptions>): LocalCluster {
    const other = new LocalCluster({ ...this.#options, data: this.data, portBase: this.portBase, ...options });
    other.#commands = this.#commands;
    return Object.assign(other, { caller: this.caller, access: this.access });
  }

  #words(args: readonly string[]): string[] {
    const { checkout = projectRoot, node = [nodeOf(checkout)] } = this.#options;
    return [...node, resolve(checkout, "apps/cli/bin/redoubt.mjs"), ...args, "--data", this.data];
  }

  /** Starts a command without waiting for it. */
  spawn(args: readonly string[], options: CommandOptions = {}): Running {
    const environment = {
      ...process.env,
      REDOUBT_DATA: this.data,
      // Tests also run without root and bubblewrap. Servers are still separated wherever they can be.
      REDOUBT_ALLOW_UNSEPARATED: "1",
      ...this.#options.environment,
      ...options.environment,
    };
    const defaults = { cwd: this.#options.checkout ?? projectRoot, limitMs: COMMAND_LIMIT_MS, detached: false };
    const running = startCommand(this.#words(args), { ...defaults, ...options, environment });
    this.#commands.add(running);
    running.child.once("exit", () => this.#commands.delete(running));
    return running;
  }

  command(args: readonly string[], options?: CommandOptions): Promise<Ended> {
    return this.spawn(args, options).ended;
  }

  protected async administrator(): Promise<Caller> {
    return { url: `http://127.0.0.1:${this.portBase + 2}`, key: this.secret("admin-token") };
  }

  secret(name: string): string {
    return readFileSync(join(this.data, "secrets", name), "utf8").trim();
  }

  async metrics(signal?: AbortSignal): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.portBase + 3}/metrics`, { signal })).text();
  }

  /** Runs `redoubt up` with the shipped defaults, except for these flags. A restart must keep the client's key. */
  async start(flags: readonly string[] = []): Promise<{ started: Json; seconds: number }> {
    const { value, seconds } = await this.timed("up", "--detach", "--port-base", String(this.portBase), ...flags);
    const key = value.client.key ?? this.caller.key;
    assert.equal(key, this.caller.key || key, "the client's key has changed");
    Object.assign(this.caller, value.client, { key });
    Object.assign(this.access, value.console, { password: value.console.password ?? this.access.password });
    return { started: value, seconds };
  }

  /** Runs `redoubt dev` in a new data folder, until the cluster is stopped. */
  async develop(application: string): Promise<void> {
    const { output } = this.spawn(["dev", application, "--port-base", String(this.portBase)], {
      limitMs: DEV_LIMIT_MS,
    });
    await until("redoubt dev serves", COMMAND_LIMIT_MS, () => assert.match(output.stderr, /watching /) ?? true);
    Object.assign(this.caller, { url: `http://127.0.0.1:${this.portBase}`, key: this.secret("client-key") });
  }

  /** Replaces the certificates in a data folder by ones that end after this time. Returns their number. */
  static expireCertificates(data: string, lifetimeMs: number, authority = join(data, "ca")): Promise<string> {
    const program = ["--conditions=source", "apps/cluster/src/adapters/testing/end-certificates.ts"];
    const words = [process.execPath, ...program, data, String(lifetimeMs), authority];
    return outputOf("expiring certificates", startCommand(words, { cwd: projectRoot }));
  }

  /** Invites a host, and returns the command with which it joins, without its `--address`. */
  async invite(name: string, ...flags: string[]): Promise<string[]> {
    const { token, joinAddress } = await this.redoubt("node", "invite", name, ...flags);
    const file = join(this.data, "..", `${name}.token`);
    writeFileSync(file, `${token}\n`, { mode: 0o600 });
    return ["join", joinAddress, "--token-file", file, "--detach"];
  }

  /** Does not reject if nothing runs. */
  stop(): Promise<Ended> {
    return this.command(["down", "--json"], { limitMs: 120_000 });
  }

  /** Kills the running commands, so that they start no further processes. */
  interrupt(): void {
    for (const running of this.#commands) running.signal("SIGKILL");
  }

  /** Stops the cluster from a process that outlives this one. */
  abandon(): void {
    this.interrupt();
    const [program = "", ...args] = this.#words(["down"]);
    spawn(program, args, { detached: true, stdio: "ignore" }).unref();
  }

  /** The processes that are recorded in the data folder. */
  recorded(): { name: string; pid: number }[] {
    const folder = join(this.data, "run");
    return readdirSync(folder)
      .filter((file) => file.endsWith(".json") && file !== "endpoints.json")
      .map((file) => JSON.parse(readFileSync(join(folder, file), "utf8")))
      .filter(({ pid, startTicks }) => Number.isInteger(pid) && startTicksOf(pid) === startTicks);
  }

  pidOf(name: string): number {
    return this.recorded().find((each) => each.name === name)?.pid ?? assert.fail(`${name} is not running`);
  }

  /** Every live process, including workers and databases. */
  pids(): number[] {
    return [...new Set([...this.recorded().map(({ pid }) => pid), ...processesUsing(this.data)])].filter(isAlive);
  }

  /** Kills one server, and waits until it is replaced and every component has all its servers. */
  async killServer(fits: (server: Server) => boolean, limitMs: number): Promise<{ name: string; seconds: number }> {
    const { name, pid } = await this.server(fits);
    assert.equal(pid, this.pidOf(name));
    process.kill(pid, "SIGKILL");
    const killedAt = performance.now();
    await until(`${name} is replaced`, limitMs, async () => {
      const { servers, short } = await this.status();
      assert.deepEqual(short, []);
      return servers.some((now) => now.name === name && now.state === "up" && now.pid !== null && now.pid !== pid);
    });
    return { name, seconds: (performance.now() - killedAt) / 1_000 };
  }

  /** Kills every process and returns their number. They are frozen first, so that none reacts to another's death. */
  async cutPower(pids = this.pids()): Promise<number> {
    signalAll(pids, "SIGSTOP");
    signalAll(pids, "SIGKILL");
    await until("no process is left", 30_000, () => {
      const left = [...pids.filter(isAlive), ...this.pids()];
      signalAll(left, "SIGKILL");
      return left.length === 0;
    });
    return pids.length;
  }
}
