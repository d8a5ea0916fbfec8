/** Everything that a server gets from its node agent, except its certificate: command, environment, directory and separation. */
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { type DirectoryMessage, SEPARATED_COMPONENTS, type ServerOrder, type ServerReport } from "@redoubt/shared";
import type { Logger } from "pino";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import { engineFlags } from "../engine-flags.ts";
import { inheritedEnvironment, readSeparationSetting, type ServerEnvironment, writeServerEnvironment } from "../env.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout, SERVER_ENTRY } from "../runtime/data-layout.ts";
import { replaceForServer } from "../runtime/identity-files.ts";
import { hasGivenFiles, isConsole } from "./separation/given-files.ts";
import { prepareMasterJournal } from "./separation/master-journal.ts";
import { Provisions } from "./separation/provisions.ts";
import { NotSeparatedError, needsSeparation } from "./separation/requirement.ts";
import { type Separated, Separator } from "./separation/separator.ts";

/** Companions are run like servers, under a component of their own. */
const CONSOLE_ENTRY = "console-host.js";
const DIST = join(import.meta.dirname, "..");

const isSeparated = (order: ServerOrder): boolean => isConsole(order) || SEPARATED_COMPONENTS.includes(order.component);

export class ServerStarts {
  readonly #agent: ServerEnvironment;
  readonly #separator: Separator;
  readonly #log: Logger;
  readonly #provisions = new Map<string, Provisions>();
  readonly #closing = new Map<string, Promise<void>>();
  #directory: DirectoryMessage | undefined;

  constructor(agent: ServerEnvironment, log: Logger) {
    this.#log = log;
    this.#agent = agent;
    const { data, cluster, node } = agent;
    this.#separator = new Separator({ data, cluster, node, dist: DIST, isOff: readSeparationSetting() === "off" });
  }

  /** Passes a new directory on to servers that are still starting. Running servers get it from the manager. */
  follow(directory: DirectoryMessage, orders: readonly ServerOrder[]): void {
    if (directory.version === this.#directory?.version) return;
    this.#directory = directory;
    this.#separator.bundlesChanged();
    for (const order of orders) if (isSeparated(order) && order.desired === "running") this.#writeDirectory(order);
  }

  bundlesChanged(): void {
    this.#separator.bundlesChanged();
  }

  /** Undefined for a component that runs with the agent's rights. Rejects if the server may not run unseparated. */
  async separate(order: ServerOrder): Promise<Separated | undefined> {
    if (!isSeparated(order)) return undefined;
    this.#endProvisions(order.server);
    if (order.component === "state-master") prepareMasterJournal(this.#agent.data, this.#agent.node, order.server);
    const separated = await this.#separator.separate(order);
    const { data } = this.#agent;
    if (separated.separation.mechanism === "none" && needsSeparation(data, readClusterFile(data)))
      throw new NotSeparatedError(separated.separation.reason);
    this.#writeDirectory(order);
    if (separated.enclosure && hasGivenFiles(order)) this.#provide(order);
    // The console is not a server, so `status` does not show this.
    if (isConsole(order)) this.#log.info(separated.separation, "the console's separation");
    return separated;
  }

  /** Call regularly, and when a server's state changes. Returns the processes that separated servers cannot report. */
  tend(servers: readonly { order: ServerOrder; report: ServerReport }[]): { name: string; pid: number }[] {
    this.#separator.refreshHostFiles();
    const live = servers.filter(({ report }) => report.pid !== null || report.state === "starting");
    for (const name of this.#provisions.keys())
      if (!live.some(({ order }) => order.server === name)) this.#endProvisions(name);
    return live.flatMap(({ order, report: { pid, separation } }) => {
      const isAdopted = pid !== null && hasGivenFiles(order) && (separation?.mechanism ?? "none") !== "none";
      const provisions = this.#provisions.get(order.server) ?? (isAdopted ? this.#provide(order) : undefined);
      if (!provisions) return [];
      provisions.pid = pid;
      provisions.refresh();
      return provisions.processes;
    });
  }

  /** Resolves once nothing would restart the database of this removed server. */
  async release(server: string): Promise<void> {
    this.#endProvisions(server);
    await this.#closing.get(server);
  }

  #provide(order: ServerOrder): Provisions {
    const provisions = new Provisions({ ...this.#agent, log: this.#log }, order, this.#closing.get(order.server));
    this.#provisions.set(order.server, provisions);
    return provisions;
  }

  #endProvisions(server: string): void {
    const provisions = this.#provisions.get(server);
    if (!provisions) return;
    this.#provisions.delete(server);
    this.#closing.set(server, provisions.close());
    tryWrite(() => rmSync(provisions.files.folder, { recursive: true, force: true }));
  }

  #writeDirectory({ server }: ServerOrder): void {
    const file = dataLayout(this.#agent.data).directory(this.#agent.node, server);
    if (!this.#directory || !existsSync(dirname(file))) return;
    tryWrite(() => replaceForServer(file, JSON.stringify(this.#directory)));
  }

  environment(order: ServerOrder, incarnation: string): Record<string, string> {
    const { cluster, node, address, data, logLevel } = this.#agent;
    const given = this.#provisions.get(order.server)?.files;
    return {
      ...inheritedEnvironment(order.component),
      // Its user ID has no home, and the agent's must not be searched for database certificates.
      ...(given && { ...given.variables, HOME: given.folder }),
      ...writeServerEnvironment({
        component: order.component,
        server: order.server,
        cluster,
        node,
        address,
        port: order.port,
        data,
        incarnation,
        settings: { ...order.settings, ...given?.settings },
        logLevel,
      }),
    };
  }

  command(order: ServerOrder): readonly string[] {
    if (isConsole(order)) return [process.execPath, ...engineFlags("console"), join(DIST, CONSOLE_ENTRY)];
    const { entry } = order.settings;
    if (entry === undefined)
      return [process.execPath, ...engineFlags(order.component), join(DIST, SERVER_ENTRY), order.component];
    // A drill runs its own entry file, possibly with arguments, in place of the honest server.
    const [file = "", ...words] = entry.split(" ");
    return [process.execPath, ...engineFlags(order.component), join(DIST, file), ...words];
  }
}
