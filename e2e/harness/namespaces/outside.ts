/** The services around a cluster, on a host that is not part of it: PostgreSQL, HAProxy and an alert receiver. */
import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openWebhookReceiver, type WebhookReceiver } from "../../support/webhook-receiver.ts";
import type { Running } from "../command.ts";
import { until } from "../wait.ts";
import type { Host } from "./host.ts";
import { NETWORK } from "./switch.ts";

const NOBODY = 65_534;
const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
const PASSWORD = "test-only";
const RECEIVER_PORT = 9000;
const START_LIMIT_MS = 60_000;

const started = (what: string, { output }: Running, text: string): Promise<boolean> =>
  until(what, START_LIMIT_MS, async () => {
    if (!output.stderr.includes(text)) throw new Error(output.stderr);
    return true;
  });

export interface Balancer {
  /** HAProxy's port on the outside host. */
  readonly port: number;
  /** The same address for the test's own clients, whose connections then start on the outside host. */
  readonly url: string;
}

export class Outside {
  readonly host: Host;
  readonly #postgresPrograms: string;
  #postgres: Promise<unknown> | undefined;
  #receiver: Promise<{ url: string; receiver: WebhookReceiver }> | undefined;

  constructor(host: Host, postgresPrograms: string) {
    this.host = host;
    this.#postgresPrograms = postgresPrograms;
  }

  /** Creates a database in the external PostgreSQL, which starts at the first call, and returns its URL. */
  async database(name: string): Promise<string> {
    this.#postgres ??= this.#startPostgres();
    await this.#postgres;
    await this.sql("postgres", `CREATE DATABASE "${name}"`);
    return this.#url(name);
  }

  /** Returns psql's output: a line for each row, with `|` between the columns. */
  sql(database: string, statement: string): Promise<string> {
    const environment = { PSQL: join(this.#postgresPrograms, "psql"), URL: this.#url(database) };
    return this.host.shell('"$PSQL" -XqAt -v ON_ERROR_STOP=1 "$URL"', { environment, input: statement });
  }

  /** Starts HAProxy with this configuration, which must bind `port`. */
  async haproxy(port: number, configuration: string): Promise<Balancer> {
    const file = join(this.host.disk, `haproxy-${port}.cfg`);
    writeFileSync(file, `${configuration}\n`);
    await started("HAProxy", this.host.start(["haproxy", "-W", "-db", "-f", file]), "Loading success");
    return { port, url: `http://127.0.0.1:${await this.host.forward(port, { address: this.host.address })}` };
  }

  /** Starts HAProxy for plain HTTP on `port`, in front of the same port of these hosts. */
  balance(port: number, hosts: readonly Pick<Host, "name" | "address">[], healthPath = "/readyz"): Promise<Balancer> {
    const lines = [
      "global\n  maxconn 1000\n  nbthread 1",
      "defaults\n  mode http\n  timeout connect 1s\n  timeout client 60s\n  timeout server 60s\n  retries 2",
      `listen clients\n  bind :${port}\n  option forwardfor\n  option redispatch 1\n  option httpchk GET ${healthPath}`,
      "  timeout check 2s\n  default-server check inter 500ms fall 2 rise 1 on-marked-down shutdown-sessions",
      ...hosts.map(({ name, address }) => `  server ${name} ${address}:${port}`),
    ];
    return this.haproxy(port, lines.join("\n"));
  }

  /** A webhook receiver, and the URL at which the hosts reach it. */
  alertReceiver(): Promise<{ url: string; receiver: WebhookReceiver }> {
    this.#receiver ??= openWebhookReceiver().then(async (receiver) => {
      await this.host.expose(RECEIVER_PORT, Number(new URL(receiver.url).port));
      return { url: `http://${this.host.address}:${RECEIVER_PORT}/alerts`, receiver };
    });
    return this.#receiver;
  }

  async close(): Promise<void> {
    await this.host.close();
    await (await this.#receiver)?.receiver.close();
  }

  #url(database: string): string {
    return `postgresql://redoubt:${PASSWORD}@${this.host.address}:5432/${database}`;
  }

  async #startPostgres(): Promise<void> {
    const folder = join(this.host.disk, "postgres");
    mkdirSync(folder, { mode: 0o700 });
    chownSync(folder, NOBODY, NOBODY);
    writeFileSync(`${folder}.password`, PASSWORD);
    const flags = ["-D", folder, "-U", "redoubt", `--pwfile=${folder}.password`, "-E", "UTF8", "-N", "--locale=C"];
    const { code, stderr } = await this.host.run([...AS_NOBODY, join(this.#postgresPrograms, "initdb"), ...flags]);
    if (code !== 0) throw new Error(`initdb failed: ${stderr}`);
    writeFileSync(join(folder, "pg_hba.conf"), `host all all ${NETWORK} scram-sha-256\n`);
    const settings = [`--listen_addresses=${this.host.address}`, "--unix_socket_directories=", "--max_connections=200"];
    const server = this.host.start([...AS_NOBODY, join(this.#postgresPrograms, "postgres"), "-D", folder, ...settings]);
    await started("the external PostgreSQL", server, "ready to accept connections");
  }
}
