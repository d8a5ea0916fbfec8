/**
 * The agent stamps each running server's journal with the cluster, the server and a growing revision, and keeps a copy outside
 * it. A journal with another stamp or an older one is refused: others rely on what the server has acknowledged since. A journal
 * without a stamp is new, restored or of an earlier version.
 */
import { readdirSync, readFileSync } from "node:fs";
import { open, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { ServerOrder } from "@redoubt/shared";
import { z } from "zod";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { readNote } from "./journal-notes.ts";

/** A copy of a running server's journal that is newer than this may pass for the journal itself. */
export const JOURNAL_STAMP_MS = 10_000;
/** Begins the cause that the agent reports instead of starting the server. */
export const JOURNAL_REFUSAL = "its journal ";
const STAMP_FILE = "stamp.json";

const name = z.string().regex(/^[\w.-]{1,40}$/);
const stampSchema = z.object({ cluster: name, server: name, revision: z.int() });
type Stamp = z.infer<typeof stampSchema>;

const readStamp = (file: string): Stamp | undefined => readNote(file, stampSchema);

async function writeStamp(file: string, stamp: Stamp): Promise<void> {
  const draft = `${file}.new`;
  await rm(draft, { force: true });
  await writeFile(draft, JSON.stringify(stamp), { flag: "wx", mode: 0o600, flush: true });
  await rename(draft, file);
  const folder = await open(dirname(file));
  await folder.sync().finally(() => folder.close());
}

const hasRecords = (journal: string): boolean =>
  tryOr(() => readdirSync(journal).some((entry) => entry.endsWith(".segment")), false);

export class JournalStamps {
  readonly #layout: ReturnType<typeof dataLayout>;
  readonly #cluster: string;
  readonly #node: string;
  readonly #writing = new Map<string, Promise<void>>();

  constructor({ data, cluster, node }: { readonly data: string; readonly cluster: string; readonly node: string }) {
    this.#layout = dataLayout(data);
    this.#cluster = cluster;
    this.#node = node;
  }

  /** Before a start. Resolves with the reason if the server must not start from its journal. */
  async admit(
    { server, component, rebuild }: Pick<ServerOrder, "server" | "component" | "rebuild">,
    peers: readonly { readonly server: string; readonly component: string }[],
  ): Promise<string | undefined> {
    const record = this.#layout.journalStamp(this.#node, server);
    const rebuilt = tryOr(() => readFileSync(this.#layout.rebuildMarker(this.#node, server), "utf8"), undefined);
    if (rebuild !== undefined && rebuild !== rebuilt) {
      // The journal is about to be emptied.
      await rm(record, { force: true });
      return undefined;
    }
    await this.advance(server);
    // Every other server copies what it has lost from its group.
    const isAlone = !peers.some((peer) => peer.component === component && peer.server !== server);
    const isOnlyCopy = component === "traffic-regulator" && isAlone && readStamp(record) !== undefined;
    const isLost = isOnlyCopy && !hasRecords(this.#layout.journal(this.#node, server));
    const problem = isLost ? "is missing or empty" : this.#problem(server);
    return problem && `${JOURNAL_REFUSAL}${problem} (see docs/operate/lost-data.md#journals)`;
  }

  /** Never rejects: a stamp that stays behind refuses nothing. */
  advance(server: string): Promise<void> {
    const writing =
      this.#writing.get(server) ??
      this.#advance(server)
        .catch(() => undefined)
        .finally(() => this.#writing.delete(server));
    this.#writing.set(server, writing);
    return writing;
  }

  /** By server. The manager compares them with earlier ones, to notice an older copy of the whole folder. */
  revisions(): Record<string, number> {
    const servers = tryOr(() => readdirSync(this.#layout.nodeFolder(this.#node)), []);
    return Object.fromEntries(
      servers.flatMap((server) => {
        const [known, found] = this.#read(server);
        return known && found ? [[server, known.revision]] : [];
      }),
    );
  }

  async #advance(server: string): Promise<void> {
    const journal = this.#layout.journal(this.#node, server);
    if (!hasRecords(journal) || this.#problem(server) !== undefined) return;
    const revision = Math.max(Date.now(), ...this.#read(server).map((stamp) => (stamp?.revision ?? 0) + 1));
    const stamp = { cluster: this.#cluster, server, revision };
    // The journal comes first: a copy that is ahead of it would refuse it.
    await writeStamp(join(journal, STAMP_FILE), stamp);
    await writeStamp(this.#layout.journalStamp(this.#node, server), stamp);
  }

  #problem(server: string): string | undefined {
    const [known, found] = this.#read(server);
    if (found === undefined) return undefined;
    if (found.cluster !== this.#cluster) return `belongs to the cluster ${found.cluster}`;
    if (found.server !== server) return `is a copy of that of ${found.server}`;
    return found.revision < (known?.revision ?? 0) ? "is an older copy" : undefined;
  }

  #read(server: string): [known: Stamp | undefined, found: Stamp | undefined] {
    const journal = this.#layout.journal(this.#node, server);
    const known = readStamp(this.#layout.journalStamp(this.#node, server));
    return [known, hasRecords(journal) ? readStamp(join(journal, STAMP_FILE)) : undefined];
  }
}
