/** Refuses a second or an older copy of a joined host's folder, which has the host's node key (docs/operate/lost-data.md#hosts). */
import { setTimeout as pause } from "node:timers/promises";
import type { NodeRecord } from "@redoubt/shared";
import { JoinRefusal, type JoinRequest } from "../../../runtime/joining/protocol.ts";
import { RESTING_REPORT_PERIOD_MS } from "../../../runtime/report-period.ts";
import type { ServerProcess } from "../../../runtime/server-process.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { Registry } from "../../membership/registry.ts";
import type { MemoryPart } from "../../storage/memory.ts";

/** One report may have been on its way when the agent stopped. */
const REPORTS_AS_PROOF = 2;
const WATCH_MS = (REPORTS_AS_PROOF + 1) * RESTING_REPORT_PERIOD_MS;
const POLL_MS = 100;
/** A refused agent keeps trying. */
const REPORT_AGAIN_MS = 60_000;

export interface CopiedHostParts {
  readonly server: Pick<ServerProcess, "isConnected">;
  readonly registry: Pick<Registry, "node">;
  readonly incidents: Pick<Incidents, "report">;
}

export class CopiedHosts {
  readonly #parts: CopiedHostParts;
  readonly #memory: MemoryPart<"nodes">;
  readonly #reportedAtMs = new Map<string, number>();

  constructor(parts: CopiedHostParts, memory: MemoryPart<"nodes">) {
    this.#parts = parts;
    this.#memory = memory;
  }

  /** Rejects with a JoinRefusal if the request, which has the node's key, comes from a copy. */
  async check(node: NodeRecord, request: Pick<JoinRequest, "address" | "folder">, from: string): Promise<void> {
    const { name } = node;
    const problem = await this.#problem(node, request);
    if (problem === undefined) return this.#note(name, request.folder?.journals);
    if (performance.now() - (this.#reportedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) > REPORT_AGAIN_MS) {
      this.#reportedAtMs.set(name, performance.now());
      const detail = `${problem}; the copy connected from ${from}`;
      const incident = { key: `node-copied:${name}`, kind: "node-copied", subject: name, detail, text: detail };
      const title = `A copy of ${name} was refused`;
      void this.#parts.incidents.report({ ...incident, title, severity: "critical", evidence: { from } });
    }
    throw new JoinRefusal(`this folder is a copy: ${problem} (see docs/operate/lost-data.md#hosts)`, "copy");
  }

  async #problem(node: NodeRecord, { address, folder }: Pick<JoinRequest, "address" | "folder">) {
    const { name } = node;
    const isMoving = address !== undefined && address !== node.address;
    if ((isMoving || folder?.isStarting) && (await this.#isRunning(name)))
      return `${name} is running at ${node.address}`;
    if (address === undefined && folder && folder.address !== node.address)
      return `${name} has moved from ${folder.address} to ${node.address}`;
    if (!folder?.isStarting) return undefined;
    const known = this.#memory.value.journalStamps?.[name] ?? {};
    const older = Object.entries(folder.journals).filter(([server, revision]) => revision < (known[server] ?? 0));
    if (older.length === 0) return undefined;
    return `${name} has had newer journals of ${older.map(([server]) => server).join(", ")}`;
  }

  /** Only new reports count, because the links of a host that has just lost power still look open. */
  async #isRunning(name: string): Promise<boolean> {
    const { server, registry } = this.#parts;
    const reports = new Set([registry.node(name)?.lastReportAt]);
    for (const endMs = performance.now() + WATCH_MS; server.isConnected(name) && performance.now() < endMs;) {
      await pause(POLL_MS);
      if (reports.add(registry.node(name)?.lastReportAt).size > REPORTS_AS_PROOF) return true;
    }
    return false;
  }

  #note(name: string, journals: Record<string, number> | undefined): void {
    const { value } = this.#memory;
    if (journals === undefined || JSON.stringify(journals) === JSON.stringify(value.journalStamps?.[name] ?? {}))
      return;
    value.journalStamps = { ...value.journalStamps, [name]: journals };
    this.#memory.changed();
  }
}
