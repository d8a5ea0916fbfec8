/**
 * Separates servers and the console from the rest of their host (docs/security/sandbox.md). Root gives each
 * process a new user id, and a private file system if it may mount. Other users need bubblewrap.
 *
 * A server keeps the first mechanism that passes its trial for as long as the agent runs, so nothing that an intruder
 * does to one process can weaken the next.
 */
import { createHash, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Separation, ServerOrder } from "@redoubt/shared";
import { type EnclosureStart, processesOfUser, SERVER_IDS } from "../../adapters/supervisor/index.ts";
import { dataLayout, SERVER_ENTRY } from "../../runtime/data-layout.ts";
import { delegatedGroup, delegateToServer } from "../../workers/control-groups.ts";
import { SANDBOX_PROGRAMS, type SandboxPrograms } from "../../workers/sandbox.ts";
import { hasGivenFiles, isConsole, socketFolderOf, trustedAuthorities } from "./given-files.ts";
import { HostFiles } from "./host-files.ts";
import { OwnFiles, openBundles, type ServerIds } from "./own-files.ts";
import { problemOf } from "./trial.ts";
import { type Mount, programPaths, viewOf } from "./view.ts";
import { asUser, inBubblewrap, inControlGroup, inPrivateRoot } from "./wrappers.ts";

type Mechanism = "private user" | "user" | "bubblewrap";

/** The lowest ids are groups: two ranges with a pair of ids for each cluster. */
const CLUSTERS = 500_000;

export interface SeparatorOptions {
  readonly data: string;
  readonly cluster: string;
  readonly node: string;
  /** The folder `apps/cluster/dist`. */
  readonly dist: string;
  readonly isOff: boolean;
  readonly programs?: SandboxPrograms;
  /** Replaces /etc, for tests. */
  readonly etc?: string;
}

export interface Separated {
  readonly separation: Separation;
  readonly enclosure?: EnclosureStart;
}

type Enclosed = Required<Separated>;

const isRoot = (): boolean => process.getuid?.() === 0;

/** A rootless container has only 65 536 ids. */
function hasServerIds(): boolean {
  return ["uid_map", "gid_map"].every((file) =>
    readFileSync(`/proc/self/${file}`, "latin1")
      .split("\n")
      .some((line) => {
        const [first = 0, , count = 0] = line.trim().split(/\s+/).map(Number);
        return first <= SERVER_IDS.first && first + count >= SERVER_IDS.first + SERVER_IDS.count;
      }),
  );
}

function whyNoUserId(data: string, order: ServerOrder): string | undefined {
  if (!isRoot()) return "Redoubt is not root";
  if (!hasServerIds()) return "this container has too few user IDs";
  if (socketFolderOf(data, order) !== undefined) return "its database has a Unix socket, which may check the user ID";
  return undefined;
}

/** What a server needs beyond the programs of all servers. */
function moreProgramsOf(data: string, order: ServerOrder): string[] {
  if (!hasGivenFiles(order)) return [];
  const socket = socketFolderOf(data, order);
  const own = [
    ...(isConsole(order) ? ["apps/console/.next", "docs", "bench/README.md"] : []),
    ...(socket === undefined ? [] : [socket]),
  ];
  return ["prisma", ...own, ...trustedAuthorities()];
}

/** Random, so that the agents of several clusters need not agree on anything. */
function newIds(cluster: string): ServerIds {
  const servers = SERVER_IDS.first + 2 * (createHash("sha256").update(cluster).digest().readUInt32BE() % CLUSTERS);
  for (;;) {
    const user = SERVER_IDS.first + randomInt(4 * CLUSTERS, SERVER_IDS.count);
    if (processesOfUser(user).length === 0)
      return { user, servers, drills: servers + 1, bundles: servers + 2 * CLUSTERS };
  }
}

export class Separator {
  readonly #options: SeparatorOptions;
  readonly #programs: SandboxPrograms;
  readonly #hostFiles: HostFiles;
  readonly #chosen = new Map<string, Mechanism>();

  constructor(options: SeparatorOptions) {
    this.#options = options;
    this.#programs = options.programs ?? SANDBOX_PROGRAMS;
    this.#hostFiles = new HostFiles(dataLayout(options.data).givenFiles(options.node, "host"), options.etc);
  }

  /** Prepares the files of a server's next process. Call only after the previous one has exited. */
  async separate(order: ServerOrder): Promise<Separated> {
    const files = new OwnFiles(this.#options.data, this.#options.node, order);
    files.create();
    const chosen = this.#chosen.get(order.server);
    const found = chosen ? this.#enclose(chosen, order, files) : await this.#choose(order, files);
    if (typeof found !== "string") return found;
    if (isRoot()) files.giveTo();
    return { separation: { mechanism: "none", reason: found } };
  }

  /** Call when the list of application versions may have changed. */
  bundlesChanged(): void {
    if (isRoot()) openBundles(dataLayout(this.#options.data).applications);
  }

  /** Call regularly, so that running servers see changes to the host's name resolution. */
  refreshHostFiles(): void {
    this.#hostFiles.refresh();
  }

  /** Returns the reason if no mechanism works. */
  async #choose(order: ServerOrder, files: OwnFiles): Promise<Enclosed | string> {
    if (this.#options.isOff) return "REDOUBT_SEPARATION is off";
    if (process.platform !== "linux") return "separation needs Linux";
    const obstacle = whyNoUserId(this.#options.data, order);
    const problems = new Map<Mechanism, string>(obstacle === undefined ? [] : [["user", obstacle]]);
    const mechanisms: Mechanism[] = obstacle === undefined ? ["private user", "user", "bubblewrap"] : ["bubblewrap"];
    for (const mechanism of mechanisms) {
      const enclosed = this.#enclose(mechanism, order, files);
      const problem = await problemOf({
        wrapper: enclosed.enclosure.wrapper,
        needs: [
          { path: join(this.#options.dist, SERVER_ENTRY), access: "read" },
          ...files.mounts,
          ...files.linkedFiles,
        ],
        hasWorkers: order.component === "execution-server",
        programs: this.#programs,
      });
      if (problem === undefined) {
        this.#chosen.set(order.server, mechanism);
        return enclosed;
      }
      problems.set(mechanism, problem);
    }
    return `${problems.get("user")}, and ${problems.get("bubblewrap")}`;
  }

  #enclose(mechanism: Mechanism, order: ServerOrder, files: OwnFiles): Enclosed {
    const { data, cluster, dist } = this.#options;
    const ids = mechanism === "bubblewrap" ? undefined : newIds(cluster);
    if (isRoot()) files.giveTo(ids);
    const group = this.#controlGroup(order, ids?.user);
    const enter = group ? inControlGroup(group.processesFile) : [];
    const own: Mount[] = group ? [...files.mounts, { path: group.folder, access: "write" }] : files.mounts;
    const view = (): Mount[] => [
      ...this.#hostFiles.mounts(),
      ...viewOf(programPaths(dist, moreProgramsOf(data, order)), data, own),
    ];
    if (!ids) {
      const wrapper = [...enter, ...inBubblewrap(this.#programs, view())];
      return { separation: { mechanism: "bubblewrap" }, enclosure: { wrapper, hasOwnPids: true } };
    }
    const privateFiles = mechanism === "private user";
    if (!privateFiles) files.openParents(ids);
    const wrapper = [
      ...enter,
      ...(privateFiles ? inPrivateRoot(this.#programs, view(), dataLayout(data).run) : []),
      ...asUser(this.#programs, ids.user, files.groupsOf(ids)),
    ];
    return {
      separation: { mechanism: "user", userId: ids.user, privateFiles },
      enclosure: { wrapper, userId: ids.user, sharesFolders: !privateFiles },
    };
  }

  /** An execution server gets a subtree for its workers' cgroups, and no access to those of other servers. */
  #controlGroup({ component, server }: ServerOrder, userId: number | undefined) {
    const parent = component === "execution-server" ? delegatedGroup() : undefined;
    return parent === undefined ? undefined : delegateToServer(parent, `${this.#options.cluster}-${server}`, userId);
  }
}
