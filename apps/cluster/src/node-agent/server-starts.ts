/** Everything that a server gets from its node agent, except its certificate: command, environment, directory and separation. */
import { existsSync, readlinkSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { type DirectoryMessage, SEPARATED_COMPONENTS, type ServerOrder } from "@redoubt/shared";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import { engineFlags } from "../engine-flags.ts";
import { inheritedEnvironment, readSeparationSetting, type ServerEnvironment, writeServerEnvironment } from "../env.ts";
import { dataLayout, SERVER_ENTRY } from "../runtime/data-layout.ts";
import { writeForServer } from "../runtime/identity-files.ts";
import { type Separated, Separator } from "./separation/separator.ts";

/** Companions are run like servers, under a component of their own. */
const CONSOLE_ENTRY = "console-host.js";
const DIST = join(import.meta.dirname, "..");

const isSeparated = ({ component }: ServerOrder): boolean => SEPARATED_COMPONENTS.includes(component);

/** A private file system has no /etc/localtime, and acceptance tests may depend on the time zone. */
function hostTimeZone(): { TZ?: string } {
  try {
    const [, name] = readlinkSync("/etc/localtime").split("zoneinfo/");
    return name ? { TZ: name } : {};
  } catch {
    return {};
  }
}

export class ServerStarts {
  readonly #agent: ServerEnvironment;
  readonly #separator: Separator;
  #directory: DirectoryMessage | undefined;

  constructor(agent: ServerEnvironment) {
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

  /** Undefined for a component that runs with the agent's rights. */
  async separate(order: ServerOrder): Promise<Separated | undefined> {
    if (!isSeparated(order)) return undefined;
    const separated = await this.#separator.separate(order);
    this.#writeDirectory(order);
    return separated;
  }

  #writeDirectory({ server }: ServerOrder): void {
    const file = dataLayout(this.#agent.data).directory(this.#agent.node, server);
    if (!this.#directory || !existsSync(dirname(file))) return;
    tryWrite(() => {
      writeForServer(`${file}.tmp`, JSON.stringify(this.#directory));
      renameSync(`${file}.tmp`, file);
    });
  }

  environment(order: ServerOrder, incarnation: string): Record<string, string> {
    const { cluster, node, address, data, logLevel } = this.#agent;
    return {
      ...(isSeparated(order) && hostTimeZone()),
      ...inheritedEnvironment(order.component),
      ...writeServerEnvironment({
        component: order.component,
        server: order.server,
        cluster,
        node,
        address,
        port: order.port,
        data,
        incarnation,
        settings: order.settings,
        logLevel,
      }),
    };
  }

  command(order: ServerOrder): readonly string[] {
    if (order.server === "console") return [process.execPath, ...engineFlags("console"), join(DIST, CONSOLE_ENTRY)];
    const { entry } = order.settings;
    if (entry === undefined)
      return [process.execPath, ...engineFlags(order.component), join(DIST, SERVER_ENTRY), order.component];
    // A drill runs its own entry file, possibly with arguments, in place of the honest server.
    const [file = "", ...words] = entry.split(" ");
    return [process.execPath, ...engineFlags(order.component), join(DIST, file), ...words];
  }
}
