/** The forensic archives of all hosts. Each stays on the host where it was made; those elsewhere are read through agents. */
import { createReadStream, existsSync } from "node:fs";
import { Readable } from "node:stream";
import { archiveFile, listArchives } from "../../../isolation/archives.ts";
import { hostArchives } from "../../../node-agent/requests/list-archives.ts";
import type { IsolationArchive } from "./types.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { Registry } from "../../membership/registry.ts";
import type { Agents } from "../../cluster/nodes/agents.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";

/** A host's list is reused for this long, unless a capture there has just ended. */
const KNOWN_MS = 5_000;
const ANSWER_MS = 3_000;

export interface ArchiveIndexParts {
  /** The archives of this host. */
  readonly folder: string;
  readonly nodes: Pick<NodeRecords, "all" | "isHere" | "isLocal">;
  readonly registry: Pick<Registry, "node">;
  readonly agents: Pick<Agents, "ask" | "read">;
}

interface HostList {
  readonly archives: readonly IsolationArchive[];
  readonly askedAtMs: number;
  readonly isAnswered: boolean;
}

export class ArchiveIndex {
  readonly #parts: ArchiveIndexParts;
  readonly #lists = new Map<string, HostList>();

  constructor(parts: ArchiveIndexParts) {
    this.#parts = parts;
  }

  /** Newest first, as last reported. */
  get known(): IsolationArchive[] {
    const elsewhere = this.#others().flatMap((node) => this.#lists.get(node)?.archives ?? []);
    return [...listArchives(this.#parts.folder), ...elsewhere].sort((one, other) =>
      one.isolatedAt < other.isolatedAt ? 1 : -1,
    );
  }

  /** Nodes whose archives may be missing from the list. */
  get unreachable(): string[] {
    return this.#others().filter((node) => !this.#lists.get(node)?.isAnswered);
  }

  /** Never rejects. @param changed a node that is asked even if its list is recent */
  async refresh(changed?: string): Promise<void> {
    const others = this.#others();
    for (const node of this.#lists.keys()) if (!others.includes(node)) this.#lists.delete(node);
    const isOld = (node: string): boolean =>
      performance.now() - (this.#lists.get(node)?.askedAtMs ?? Number.NEGATIVE_INFINITY) > KNOWN_MS;
    const due = changed === undefined ? others.filter(isOld) : others.filter((node) => node === this.#hostOf(changed));
    await Promise.all(due.map((node) => this.#ask(node)));
  }

  /** @throws if there is no such archive, or its host does not answer */
  async open(archiveId: string): Promise<IsolationArchive & { readonly read: () => Readable }> {
    const { folder, agents } = this.#parts;
    const isIt = (each: IsolationArchive): boolean => each.archiveId === archiveId && each.failure === null;
    const own = listArchives(folder).find(isIt);
    const file = archiveFile(folder, archiveId);
    if (own && existsSync(file)) return { ...own, read: () => createReadStream(file) };
    await this.refresh();
    const found = this.#others().flatMap((node) => this.#lists.get(node)?.archives.find(isIt) ?? []);
    const [archive] = found;
    if (!archive)
      throw new AdministrationError("not-found", "There is no such archive; the oldest are removed.", "archiveId");
    if (found.length > 1) {
      const names = found.map(({ node }) => node).join(", ");
      throw new AdministrationError("conflict", `Several hosts claim this archive: ${names}. Do not trust them.`);
    }
    const host = this.#hostOf(archive.node);
    if (this.unreachable.includes(host))
      throw new AdministrationError("unavailable", `The archive is on ${archive.node}, which does not answer.`);
    const read = () => Readable.from(agents.read(host, `isolated/${archiveId}.tar.gz`, { bytesMax: archive.bytes }));
    return { ...archive, read };
  }

  /** The nodes of the first host share one folder, so one of them answers for all. */
  #hostOf(node: string): string {
    const { nodes } = this.#parts;
    return nodes.isLocal(node) ? (nodes.all.find(({ name }) => nodes.isLocal(name))?.name ?? node) : node;
  }

  #others(): string[] {
    const { nodes } = this.#parts;
    return [...new Set(nodes.all.filter(({ name }) => !nodes.isHere(name)).map(({ name }) => this.#hostOf(name)))];
  }

  async #ask(node: string): Promise<void> {
    const { registry, agents } = this.#parts;
    const askedAtMs = performance.now();
    const answer =
      registry.node(node)?.state === "down"
        ? undefined
        : await agents.ask(node, hostArchives, null, { timeoutMs: ANSWER_MS }).catch(() => undefined);
    const before = this.#lists.get(node);
    if (before && before.askedAtMs > askedAtMs) return;
    // A host cannot attribute an archive to another one.
    const own = answer?.map((archive) => (this.#hostOf(archive.node) === node ? archive : { ...archive, node }));
    this.#lists.set(node, { archives: own ?? before?.archives ?? [], askedAtMs, isAnswered: own !== undefined });
  }
}
