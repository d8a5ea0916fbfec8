/** What a test or benchmark can do with a cluster, wherever it runs. docs/internals/tests.md lists the backends. */
import { strict as assert } from "node:assert";
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { createTRPCClient, httpLink, type TRPCClient } from "@trpc/client";
import superjson from "superjson";
import type { CommandOptions, Ended } from "./command.ts";
import { type Caller, type Json, send } from "./http.ts";
import { pause, until } from "./wait.ts";

/** Only a command that hangs reaches this. A test that promises a time measures it. */
export const COMMAND_LIMIT_MS = 900_000;
const QUERY_LIMIT_MS = 30_000;
const FAILOVER_MS = 10_000;
const WAIT_MS = 120_000;
const HEALTHY_LIMIT_MS = 180_000;
const POLL_MS = 500;

export type ConsoleAccess = { url: string; email: string; password: string };
export type Status = Awaited<ReturnType<Cluster["status"]>>;
export type Server = Status["servers"][number];

/** The `redoubt` command on some machine. Each call starts a process, so poll `Cluster.api` instead. */
export abstract class CommandLine {
  abstract command(args: readonly string[], options?: CommandOptions): Promise<Ended>;

  /** Adds `--json`, and parses the one line of output. The command may fail. */
  async attempt(...args: string[]): Promise<Ended & { value: Json; seconds: number }> {
    const startedAt = performance.now();
    const { code, stdout, stderr } = await this.command([...args, "--json"]);
    const problem = `redoubt ${args.join(" ")}: expected one line of JSON, got exit code ${code}: ${stdout}${stderr}`;
    assert.match(stdout.trim(), /^[^\n]+$/, problem);
    return { code, stdout, stderr, value: JSON.parse(stdout), seconds: (performance.now() - startedAt) / 1_000 };
  }

  /** The JSON and the duration of a command that must succeed. */
  async timed(...args: string[]): Promise<{ value: Json; seconds: number }> {
    const { code, stdout, stderr, value, seconds } = await this.attempt(...args);
    assert.equal(code, 0, `redoubt ${args.join(" ")}: exit code ${code}: ${stdout}${stderr}`);
    return { value, seconds };
  }

  /** The JSON of a command that must succeed. */
  async redoubt<Value = Json>(...args: string[]): Promise<NoInfer<Value>> {
    return (await this.timed(...args)).value;
  }

  /** The standard error of a command that must exit with 1. */
  async refusal(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.command(args);
    assert.equal(code, 1, `redoubt ${args.join(" ")}: exit code ${code}: ${stdout}${stderr}`);
    return stderr;
  }
}

export abstract class Cluster extends CommandLine {
  /** The first client. The start fills in this object and the next. */
  readonly caller: Caller = { url: "", key: "" };
  readonly access: ConsoleAccess = { url: "", email: "", password: "" };

  /** The administration API. Like the command, it retries during a failover of the manager. */
  readonly api: TRPCClient<AdministrationRouter> = createTRPCClient<AdministrationRouter>({
    links: [httpLink({ url: "/trpc", transformer: superjson, fetch: (path, init) => this.#fetch(`${path}`, init) })],
  });

  /** The address and token of the administration API. */
  protected abstract administrator(): Promise<Caller>;

  async #fetch(path: string, { method, body }: { method?: string; body?: unknown } = {}) {
    // A test can block this process for seconds, and would then miss that the manager has closed an idle connection.
    const options = { method, body: String(body ?? ""), headers: { connection: "close" } };
    const limitMs = method === "GET" ? QUERY_LIMIT_MS : WAIT_MS;
    for (const deadline = performance.now() + FAILOVER_MS; ; await pause(100))
      try {
        const administrator = await this.administrator();
        // The HTTPS port serves the console too, so the API is below /api there.
        const prefix = administrator.secure ? "/api" : "";
        const { status, text } = await send(administrator, `${prefix}${path}`, { ...options, limitMs });
        return new Response(text, { status });
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        const hadNoEffect = code === "ECONNREFUSED" || (code === "ECONNRESET" && method === "GET");
        if (!hadNoEffect || performance.now() > deadline) throw error;
      }
  }

  /** `short` lists the components that have fewer live servers than configured. */
  async status() {
    const status = await this.api.cluster.status.query();
    const servers = status.nodes.flatMap((node) => node.servers.map((server) => ({ ...server, node: node.name })));
    const short = Object.entries(status.degrees).flatMap(([name, { live, wanted }]) => (live < wanted ? [name] : []));
    return { ...status, degrees: status.degrees as Required<typeof status.degrees>, servers, short };
  }

  async servers(component?: string): Promise<Server[]> {
    return (await this.status()).servers.filter((server) => component === undefined || server.component === component);
  }

  /** Waits for a server that is up and fits. */
  server(fits: (server: Server) => boolean, limitMs = WAIT_MS): Promise<Server & { pid: number }> {
    return until(`a server with ${fits}`, limitMs, async () => {
      const found = (await this.servers()).find((each) => each.state === "up" && each.pid !== null && fits(each));
      return found as (Server & { pid: number }) | undefined;
    });
  }

  /** Waits until the component has this many servers, all of them up, and returns the primary. */
  primary(component: string, count = 2): Promise<Server & { pid: number }> {
    return until(`a primary among ${count} of ${component}`, WAIT_MS, async () => {
      const servers = await this.servers(component);
      const areUp = servers.length === count && servers.every(({ state, pid }) => state === "up" && pid !== null);
      return areUp && (servers.find(({ role }) => role === "primary") as (Server & { pid: number }) | undefined);
    });
  }

  /** Waits until every component has as many live servers as configured. */
  async complete(limitMs: number): Promise<void> {
    await until("every server is live", limitMs, async () => (await this.status()).short.length === 0, POLL_MS);
  }

  /** Waits until every server is live, and all replicas and masters hold all history. */
  async holdsHistory(limitMs: number): Promise<void> {
    const probe = async (): Promise<boolean> => {
      const { short, history = {} } = await this.status();
      return short.length === 0 && Object.values(history).every(({ complete, servers }) => complete === servers);
    };
    await until("all replicas and masters hold all history", limitMs, probe, POLL_MS);
  }

  /** Waits until every node and server is up and ready. */
  ready(limitMs = HEALTHY_LIMIT_MS): Promise<Status> {
    const probe = async (): Promise<Status> => {
      const now = await this.status();
      const unwell = [...now.nodes, ...now.servers].filter(({ state }) => state !== "up");
      const problems = [...unwell.map(({ name, state }) => `${name} is ${state}`), ...now.short];
      for (const { name, unready } of now.servers) if (unready) problems.push(`${name} is not ready: ${unready}`);
      if (!now.servers.some(({ component, role }) => component === "traffic-regulator" && role === "primary"))
        problems.push("no regulator is the primary");
      assert.deepEqual(problems, []);
      return now;
    };
    return until("every node and server is ready", limitMs, probe, POLL_MS);
  }

  /** Waits until `redoubt status --check` would find no problem. */
  async healthy(limitMs = WAIT_MS): Promise<void> {
    const probe = async (): Promise<boolean> => {
      const { state, problems } = await this.api.monitoring.check.query();
      assert.deepEqual(problems, []);
      return state === "ok";
    };
    await until("a healthy cluster", limitMs, probe, POLL_MS);
  }

  /** Resolves once the regulator knows the key. The probe does not come from `localAddress`. */
  async addClient(client: string, localAddress?: string): Promise<Caller> {
    const caller = { ...this.caller, key: (await this.api.clients.add.mutate({ client, roles: [] })).key };
    const lookUp = () => send(caller, `/v1/requests/${"0".repeat(64)}`, { method: "GET" });
    await until(`the key of ${client} works`, WAIT_MS, async () => (await lookUp()).status !== 401);
    return { ...caller, localAddress };
  }

  /** Subscribes a webhook receiver to alerts, and verifies it. It hears of no earlier incident. Returns the subscription's ID. */
  async subscribe(
    { url: address, received }: { url: string; received: readonly { code?: string }[] },
    options: { minimumSeverity?: "warning" | "critical"; afterMinutes?: number } = {},
  ): Promise<string> {
    const { add, verify } = this.api.subscriptions;
    await this.acknowledgeIncidents();
    const { subscriptionId } = await add.mutate({ channel: "webhook", address, minimumSeverity: "info", ...options });
    await verify.mutate({ subscriptionId, code: await until("the code", QUERY_LIMIT_MS, () => received[0]?.code) });
    return subscriptionId;
  }

  /** A new subscriber would hear of those that earlier tests have left open. */
  async acknowledgeIncidents(): Promise<void> {
    const { groups, acknowledge } = this.api.incidents;
    // It may have been resolved meanwhile.
    for (const { incidentId } of await groups.query({ state: "unacknowledged", limit: 500 }))
      await acknowledge.mutate({ incidentId }).catch(() => undefined);
  }

  /** The newest incidents, closed ones too. */
  incidents() {
    return this.api.incidents.list.query({ limit: 500 });
  }

  /** The newest events of the feed, oldest first. */
  async events() {
    return (await this.api.cluster.events.query({ limit: 200 })).events.toReversed();
  }

  async quarantine() {
    return (await this.api.quarantine.list.query({ limit: 500 })).items;
  }
}
