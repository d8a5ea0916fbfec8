/**
 * Freezes servers and archives them for forensics instead of shutting them down immediately. This applies to discarded
 * servers if the cluster's policy requires it, and to any server that an administrator names. The node agent does the
 * work (isolation/capture.ts).
 */
import type { ManagerOpening } from "@redoubt/database";
import { nameText, type ServerComponent } from "@redoubt/protocol";
import type { ProcessOrderMessage, ServerName } from "@redoubt/shared";
import { z } from "zod";
import { ARCHIVES_BYTES_MAX, ARCHIVES_MAX } from "../../../isolation/archives.ts";
import { CAPTURE_LIMIT_MS } from "../../../isolation/capture.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Incidents } from "../records/incidents.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ArchiveIndex } from "./archive-index.ts";
import { type Isolation as Shown, isolationPolicies, type IsolationPolicy } from "./types.ts";

const SETTING = "isolation.policy";
const BY_POLICY = "policy";
/** Without this pause, repeated attacks could evict the first archive and keep servers down constantly. */
const POLICY_PAUSE_MS = 10 * 60_000;
const IN_PROGRESS_MAX_MS = CAPTURE_LIMIT_MS + 30_000;
const INCIDENT = "isolation";

/** Servers that run application code or are untrusted. The others hold cluster-wide keys and passwords. */
const ISOLABLE: readonly ServerComponent[] = ["execution-server", "acceptance-test-server", "state-replica"];

export const newArchiveId = (server: ServerName): string =>
  `${server}-${new Date().toISOString().replace(/\D/g, "").slice(0, 14)}`;

export interface IsolationParts {
  readonly archives: ArchiveIndex;
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly registry: Pick<Registry, "server">;
  readonly gate: Pick<DisruptionGate, "obstacleTo" | "settled">;
  readonly incidents: Pick<Incidents, "report" | "close">;
  /** Fences the process. With an archive it is frozen and captured; otherwise it is killed immediately. */
  readonly discard: (server: ServerName, incarnation: string, archive?: ProcessOrderMessage["archive"]) => void;
}

interface PendingIsolation {
  readonly archiveId: string;
  readonly incarnation: string;
  readonly since: number;
}

export class Isolation {
  readonly #parts: IsolationParts;
  readonly #pending = new Map<ServerName, PendingIsolation>();
  #policy: IsolationPolicy = "shut-down";

  constructor(parts: IsolationParts) {
    this.#parts = parts;
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#policy = z.enum(isolationPolicies).safeParse(settings.get(SETTING)).data ?? "shut-down";
    void this.#parts.archives.refresh();
  }

  async show(): Promise<Shown> {
    const { archives } = this.#parts;
    await archives.refresh();
    return {
      policy: this.#policy,
      archives: archives.known,
      unreachable: archives.unreachable,
      underWay: [...this.#pending.keys()].filter((server) => this.#isInProgress(server)),
      limits: { archives: ARCHIVES_MAX, bytes: ARCHIVES_BYTES_MAX },
    };
  }

  async setPolicy(policy: IsolationPolicy, { name }: Actor): Promise<void> {
    await this.#parts.database.answering((store) => store.settings.set(SETTING, policy, name, new Date()));
    this.#policy = policy;
  }

  /** Handles a server that was found faulty. May be called repeatedly for the same process. */
  discard(server: ServerName, incarnation: string, because: string): void {
    const known = this.#pending.get(server);
    if (known?.incarnation === incarnation && this.#isInProgress(server)) return;
    if (this.#mayIsolate(server)) this.#begin(server, incarnation, { reason: nameText(because), by: BY_POLICY });
    else this.#parts.discard(server, incarnation);
  }

  /** Returns once the command is sent. The archive exists when the server is back, at most 90 seconds later. */
  async isolate(
    { server, reason, force }: { server: string; reason: string; force: boolean },
    { name }: Actor,
  ): Promise<{ archiveId: string }> {
    const view = this.#parts.registry.server(server);
    if (!view) throw new AdministrationError("not-found", `There is no server named ${server}.`, "server");
    const { component } = view;
    if (!ISOLABLE.includes(component)) {
      const text = `A ${component} holds the cluster's keys, which must not be archived. These components can be isolated: ${ISOLABLE.join(", ")}.`;
      throw new AdministrationError("refused", text, "server");
    }
    if (!force) await this.#parts.gate.settled(server);
    const { report } = view;
    if (report?.state !== "running" || this.#isInProgress(server))
      throw new AdministrationError("conflict", `${server} is not running; try again when it is up.`, "server");
    const wait = force ? undefined : this.#parts.gate.obstacleTo([server], "stop");
    if (wait) {
      const text = `The cluster cannot spare ${server}: ${wait.detail}. Force the isolation to do it anyway.`;
      throw new AdministrationError("refused", text, "server");
    }
    return { archiveId: this.#begin(server, report.incarnation, { reason, by: name }) };
  }

  /** Called when a server's process has exited, at which point its archive is final or will never exist. */
  async ended(server: ServerName, incarnation: string): Promise<void> {
    const known = this.#pending.get(server);
    if (known?.incarnation !== incarnation) return;
    const { archives, registry } = this.#parts;
    await archives.refresh(registry.server(server)?.node);
    if (this.#pending.get(server)?.incarnation === incarnation) this.#pending.delete(server);
    const kept = archives.known.find(({ archiveId }) => archiveId === known.archiveId);
    const missing = kept
      ? [kept.failure ?? [], kept.leftOut].flat()
      : ["its node agent exited during the capture, or does not answer"];
    if (missing.length === 0) return this.#parts.incidents.close(INCIDENT, "a later archive is complete");
    await this.#parts.incidents.report({
      key: INCIDENT,
      kind: INCIDENT,
      title: `The forensic archive of ${server} is incomplete`,
      severity: "warning",
      subject: server,
      detail: missing.join("; "),
      text: missing.join("; "),
      evidence: { server, archiveId: known.archiveId },
    });
  }

  /** @throws if there is no such archive */
  archive(archiveId: string): ReturnType<ArchiveIndex["open"]> {
    return this.#parts.archives.open(archiveId);
  }

  hasArchive(id: string): boolean {
    return this.#parts.archives.known.some(({ archiveId, failure }) => archiveId === id && failure === null);
  }

  #isInProgress(server: ServerName): boolean {
    const known = this.#pending.get(server);
    return known !== undefined && performance.now() - known.since < IN_PROGRESS_MAX_MS;
  }

  /** Only one server is isolated at a time, and only while others can do its work. */
  #mayIsolate(server: ServerName): boolean {
    const { gate, archives } = this.#parts;
    if (this.#policy !== "isolate" || [...this.#pending.keys()].some((each) => this.#isInProgress(each))) return false;
    const last = archives.known.find(({ by }) => by === BY_POLICY);
    const isRecent = last !== undefined && Date.now() - Date.parse(last.isolatedAt) < POLICY_PAUSE_MS;
    return !isRecent && gate.obstacleTo([server], "stop") === undefined;
  }

  #begin(server: ServerName, incarnation: string, about: { reason: string; by: string }): string {
    const archiveId = newArchiveId(server);
    this.capture(server, incarnation, { archiveId, ...about });
    return archiveId;
  }

  /** Isolates a process without any check. May be called repeatedly for the same process. */
  capture(server: ServerName, incarnation: string, archive: NonNullable<ProcessOrderMessage["archive"]>): void {
    this.#pending.set(server, { archiveId: archive.archiveId, incarnation, since: performance.now() });
    this.#parts.discard(server, incarnation, archive);
  }
}
