/**
 * Prepares a server's part of the data folder for its next process. The server can write only inside its journal, so it
 * can never replace a path that the agent writes to with a link.
 */
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
} from "node:fs";
import { dirname, join } from "node:path";
import type { ServerOrder } from "@redoubt/shared";
import { tryWrite } from "../../adapters/disk/file-systems.ts";
import { INNER_FOLDERS } from "../../adapters/store/store-folder.ts";
import { openBundle } from "../../applications/bundle-access.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { hasGivenFiles, isConsole } from "./given-files.ts";
import { isFolder, type Mount } from "./view.ts";

/** The ids of one process. It also has a group with the number of its user. */
export interface ServerIds {
  readonly user: number;
  /** All separated processes of the cluster, for the folders above their own. */
  readonly servers: number;
  /** All of them but the console. */
  readonly bundles: number;
  /** The processes of drills, for the file that they share. */
  readonly drills: number;
}

const WITH_JOURNAL: readonly string[] = ["state-replica", "state-master", "traffic-regulator"];
const ROOT: ServerIds = { user: 0, servers: 0, bundles: 0, drills: 0 };

/** Errors are left to the check that follows, or to the server, which reports a failed disk itself. */
function give(path: string, user: number, group: number, mode: number): void {
  tryWrite(() => {
    chmodSync(path, mode);
    chownSync(path, user, group);
  });
}

export class OwnFiles {
  readonly #layout: ReturnType<typeof dataLayout>;
  readonly #node: string;
  readonly #order: ServerOrder;

  constructor(data: string, node: string, order: ServerOrder) {
    this.#layout = dataLayout(data);
    this.#node = node;
    this.#order = order;
  }

  get isDrill(): boolean {
    return this.#order.settings.entry !== undefined;
  }

  /** The supplementary groups of the process. */
  groupsOf({ servers, bundles, drills }: ServerIds): number[] {
    return [servers, ...(isConsole(this.#order) ? [] : [bundles]), ...(this.isDrill ? [drills] : [])];
  }

  get #journal(): string | undefined {
    const { component, server } = this.#order;
    return WITH_JOURNAL.includes(component) ? this.#layout.journal(this.#node, server) : undefined;
  }

  /** The folders that the agent fills and the server reads. */
  get #given(): string[] {
    const { server } = this.#order;
    const { tls, directory, givenFiles } = this.#layout;
    const ofLinks = isConsole(this.#order) ? [] : [tls(this.#node, server), dirname(directory(this.#node, server))];
    return hasGivenFiles(this.#order) ? [...ofLinks, givenFiles(this.#node, server)] : ofLinks;
  }

  get mounts(): Mount[] {
    const { applications, drills, drillActs, drillBundle, drillTickets } = this.#layout;
    const { server } = this.#order;
    const readable = [
      ...(isConsole(this.#order) ? [] : [applications]),
      ...this.#given,
      ...(this.isDrill ? [drills] : []),
    ];
    const writable = [
      ...(this.#journal ? [this.#journal] : []),
      ...(this.isDrill ? [drillActs(server), drillBundle(server), drillTickets] : []),
    ];
    return [
      ...readable.map((path): Mount => ({ path, access: "read" })),
      ...writable.map((path): Mount => ({ path, access: "write" })),
    ];
  }

  /** Journal files that root has moved elsewhere and linked back. A separated server could not follow the links. */
  get linkedFiles(): Mount[] {
    const journal = this.#journal;
    if (!journal || process.getuid?.() !== 0) return [];
    return entriesOf(journal).flatMap((path): Mount[] => {
      const found = lstatSync(path, { throwIfNoEntry: false });
      return found?.isSymbolicLink() && found.uid === 0 ? [{ path, access: "read" }] : [];
    });
  }

  create(): void {
    const { drillActs, drillBundle, drillTickets } = this.#layout;
    const { server } = this.#order;
    rmSync(this.#layout.givenFiles(this.#node, server), { recursive: true, force: true });
    mkdirSync(this.#layout.serverFolder(this.#node, server), { recursive: true, mode: 0o700 });
    for (const folder of this.#given) mkdirSync(folder, { recursive: true, mode: 0o700 });
    const journal = this.#journal;
    if (journal) {
      mkdirSync(journal, { recursive: true, mode: 0o700 });
      tryWrite(() => chmodSync(journal, 0o700));
    }
    rmSync(drillBundle(server), { recursive: true, force: true });
    if (!this.isDrill) return;
    mkdirSync(drillBundle(server), { recursive: true, mode: 0o700 });
    for (const file of [drillActs(server), drillTickets]) appendFileSync(file, "", { mode: 0o600 });
  }

  /** For root. Without ids, root takes the files back. */
  giveTo(ids: ServerIds = ROOT): void {
    const { serverFolder, applications, drills, drillActs, drillBundle, drillTickets } = this.#layout;
    const { server } = this.#order;
    for (const folder of [serverFolder(this.#node, server), ...this.#given]) give(folder, 0, ids.user, 0o750);
    if (this.#journal) giveJournal(this.#journal, ids.user);
    if (ids !== ROOT && !isConsole(this.#order)) {
      give(applications, 0, ids.bundles, 0o750);
      openBundles(applications);
    }
    if (!this.isDrill) return;
    give(drills, 0, ids.drills, 0o750);
    give(drillTickets, 0, ids.drills, 0o660);
    give(drillActs(server), ids.user, ids.user, 0o600);
    give(drillBundle(server), ids.user, ids.user, 0o700);
  }

  /** For a server that sees the host's file system: opens the way to its folder, and closes what lies along it. */
  openParents({ servers }: ServerIds): void {
    const own = this.#layout.nodeFolder(this.#node);
    const nodes = dirname(own);
    for (const node of entriesOf(nodes)) for (const path of [node, ...entriesOf(node)]) closeToOthers(path);
    for (const folder of [nodes, own]) give(folder, 0, servers, 0o710);
  }
}

const entriesOf = (folder: string): string[] =>
  isFolder(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];

function closeToOthers(path: string): void {
  const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  // Another agent may rename its draft of a file meanwhile.
  if ((mode & 0o007) !== 0 && !path.endsWith(".tmp")) tryWrite(() => chmodSync(path, mode & 0o7770));
}

/** The previous process may have left links and arbitrary names. Only folders with known names are entered. */
function giveJournal(journal: string, user: number, depth = INNER_FOLDERS.depth): void {
  give(journal, 0, 0, 0o700);
  for (const name of readdirSync(journal, { encoding: "buffer" })) {
    const path = Buffer.concat([Buffer.from(`${journal}/`), name]);
    // A link keeps its owner, which tells an administrator's links from a server's.
    tryWrite(() => lstatSync(path).isSymbolicLink() || lchownSync(path, user, user));
  }
  for (const inner of depth > 0 ? INNER_FOLDERS.names.map((name) => join(journal, name)) : [])
    if (lstatSync(inner, { throwIfNoEntry: false })?.isDirectory()) giveJournal(inner, user, depth - 1);
  give(journal, user, user, 0o700);
}

/** Earlier releases left each bundle readable only for its owner. */
export function openBundles(applications: string): void {
  for (const bundle of entriesOf(applications))
    if (/\/[0-9a-f]{64}$/.test(bundle) && existsSync(bundle)) tryWrite(() => openBundle(bundle, applications));
}
