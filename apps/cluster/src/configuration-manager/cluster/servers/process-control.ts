/**
 * The manager's part in the lifecycle of server processes: issuing certificates, handling exits and discarding
 * processes.
 */
import type { EndedProcess } from "@redoubt/protocol";
import type { CertifyMessage, ProcessOrderMessage, ServerName } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { CertificateIssuer } from "../../membership/certificates.ts";
import { type ServerView, writeFaultOf } from "../../membership/views.ts";
import type { MemoryPart } from "../../storage/memory.ts";

const DISCARDED_MAX = 200;
/** An agent that still reports a discarded process as running this much later has not received the order. */
const ORDER_LOST_MS = 5_000;

/** How long a server may be down, while its process runs and its node agent reports, before it is restarted. @limit Hosts */
const HUNG_MS = 45_000;

export interface ProcessControlParts extends BaseParts<"server" | "registry" | "membership" | "regulator"> {
  readonly memory: MemoryPart<"processes">;
  readonly certificates: CertificateIssuer;
}

export class ProcessControl {
  readonly #parts: ProcessControlParts;

  constructor(parts: ProcessControlParts) {
    this.#parts = parts;
  }

  async certify(node: string, message: CertifyMessage): Promise<void> {
    const { server: links, certificates, membership } = this.#parts;
    const { server, incarnation } = message;
    if (!this.#mayHaveCertificate(node, message)) {
      links.log.warn(
        { node, server, incarnation },
        "certificate refused: the membership list has no such process on that node",
      );
      return;
    }
    try {
      const { certificatePem, serial } = await certificates.issue(message);
      // The node may have been removed meanwhile.
      if (!this.#mayHaveCertificate(node, message)) return;
      // The first host can be lost too, and a manager on another host has then never seen its reports.
      const hasSeveralHosts = membership.nodes.some(({ joinedAt }) => joinedAt !== null);
      if (hasSeveralHosts && certificates.giveTo(node, server, serial)) membership.publishDirectory();
      links.send(node, { kind: "certificate", server, incarnation, certificatePem, serial });
    } catch (error) {
      links.log.warn({ node, server, error: messageOf(error) }, "certificate could not be issued");
    }
  }

  /** An agent may request certificates for itself and for the processes that the membership places on its node. */
  #mayHaveCertificate(node: string, { server, component, incarnation }: CertifyMessage): boolean {
    const { registry, membership } = this.#parts;
    if (registry.node(node) === undefined) return false;
    if (component === "node-agent") return server === node;
    const placed = membership.find(server);
    const isOrdered = placed?.node === node && placed.component === component;
    return isOrdered && component !== "configuration-manager" && incarnation.startsWith(`${placed.incarnation}.`);
  }

  ended({ server, component, report }: ServerView, process: EndedProcess): void {
    const { incarnation, serial, cause, isOrdered = false } = process;
    const { server: links, memory, certificates, membership, regulator } = this.#parts;
    // A new manager learns of each server's last exit, however long ago it was.
    const exit = report?.lastExit?.incarnation === incarnation ? report.lastExit : undefined;
    const exitedAt = exit && new Date(exit.at).toISOString();
    links.log.info({ server, incarnation, cause, isOrdered, exitedAt }, "process exited");
    const { discarded } = memory.value;
    const index = discarded.indexOf(`${server} ${incarnation}`);
    if (index >= 0) discarded.splice(index, 1);
    if (certificates.revokeProcess(server, incarnation, serial)) membership.publishDirectory();
    if (component === "execution-server") regulator.serverGone(server, process);
  }

  /**
   * Kills a hung regulator or manager if another one is up. A hung regulator holds the clients' address, so its standby
   * can take over only once the process is gone. A hung manager cannot take over from another.
   */
  judged({ server, component, state, report }: ServerView): void {
    const hasBackups = component === "traffic-regulator" || component === "configuration-manager";
    if (!hasBackups || state !== "down" || report?.state !== "running") return;
    const { registry } = this.#parts;
    if (registry.of(component).some((other) => other.server !== server && other.state === "up"))
      this.discard(server, report.incarnation);
  }

  /**
   * Ends the running processes that could never serve again: those whose order a partition or a failover of the manager
   * has lost, those whose certificate is revoked for any other reason, and those that hang.
   */
  repeatDiscards(): void {
    const { server: links, registry, certificates } = this.#parts;
    for (const view of registry.servers) {
      const { server, node, state, since, report } = view;
      if (report?.state !== "running") continue;
      if (state !== "discarded") {
        const isHung = this.#isHung(view);
        if (isHung) links.log.warn({ server, cause: view.cause }, "restarting a server that hangs");
        if (isHung || certificates.isRevoked(report.serial)) this.discard(server, report.incarnation);
        continue;
      }
      const agent = registry.node(node);
      if (agent?.state === "up" && (agent.lastReportAt ?? 0) > since + ORDER_LOST_MS)
        links.send(node, { kind: "processOrder", server, incarnation: report.incarnation, action: "shutDown" });
    }
  }

  /**
   * Its agent's reports show that the host has a CPU to spare and can be reached. A process that has never reported may be
   * opening a large store, and one whose disk has failed would gain nothing from a restart.
   */
  #isHung(view: ServerView): boolean {
    const agent = this.#parts.registry.node(view.node);
    const hasFallenSilent = view.state === "down" && view.health?.incarnation === view.report?.incarnation;
    const hasWaited = agent?.state === "up" && (agent.lastReportAt ?? 0) > view.since + HUNG_MS;
    return hasFallenSilent && hasWaited && writeFaultOf(view) === undefined;
  }

  /**
   * Fences the process first, so that it is distrusted whatever it does until it is killed.
   * @param archive freeze the process and save it to this archive first; without it, the process is killed immediately
   */
  discard(server: ServerName, incarnation: string, archive?: ProcessOrderMessage["archive"]): void {
    const { server: links, memory, registry, certificates, membership } = this.#parts;
    const view = registry.server(server);
    if (!view || (view.report !== undefined && view.report.incarnation !== incarnation)) return;
    const { discarded } = memory.value;
    const name = `${server} ${incarnation}`;
    if (!discarded.includes(name)) {
      discarded.push(name);
      if (discarded.length > DISCARDED_MAX) discarded.shift();
      memory.changed();
    }
    if (certificates.revokeProcess(server, incarnation, view.report?.serial)) membership.publishDirectory();
    const order = { kind: "processOrder", server, incarnation } as const;
    links.send(view.node, archive ? { ...order, action: "isolate", archive } : { ...order, action: "shutDown" });
    registry.noteDiscarded(server);
  }
}
