/**
 * Replaces the cluster's secrets while it serves (ADR 0049). The phase is in the manager's memory, the secrets are on every
 * manager's host, and each phase can be repeated, so the next manager continues where this one stopped.
 */
import { randomUUID } from "node:crypto";
import { z } from "zod";
import { readStaged, stagedVersions } from "../../../adapters/certificates/staged-secrets.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { howToReturn } from "../../../runtime/joining/protocol.ts";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import { type Wait, working } from "../../membership/waits.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import {
  ROTATION_PHASES,
  SECRET_GROUPS,
  type SecretGroup,
  type StoredRotation,
} from "../../storage/stored-rotation.ts";
import { EFFECTS, notReplaced } from "./leftovers.ts";
import { includedNodes, type RolloutParts, rollOut, rolloutProblem } from "./rollout.ts";
import { applyPhase, stageSecrets } from "./secret-versions.ts";
import type { RotationStatus } from "./types.ts";
import { done, type Job, LOST, type Status } from "../jobs/job.ts";
import type { JobRunner, Jobs } from "../jobs/runner.ts";
import type { Joining } from "../nodes/joining.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { RestartCheck } from "../rejuvenation/restart-check.ts";

/** Time for which a host must be down before a rotation of the authority continues without it. @limit Hosts */
const LOCK_OUT_AFTER_MS = 30_000;

export interface RotationParts extends RolloutParts {
  readonly cluster: ClusterFile;
  readonly memory: MemoryPart<"rotation">;
  /** Why the cluster could not serve without these nodes. */
  readonly gate: Pick<DisruptionGate, "obstacleTo">;
  readonly jobs: JobRunner;
  readonly joining: Pick<Joining, "lockOut" | "withdrawInvitations">;
  readonly restartProblem: RestartCheck;
  readonly membership: { replace(server: string): unknown };
  readonly clients: { list(): Promise<{ client: string; revokedAt: unknown }[]> };
  readonly alerts: { list(owner: null): Promise<{ channel: string }[]> };
}

/** What exists only once the administration API does. */
export interface RotationServices {
  readonly audit: AuditTrail;
  readonly people: { revokeLogins(): Promise<void> };
  readonly tokens: { list(): Promise<{ name: string; state: string }[]>; revoke(name: string): Promise<unknown> };
}

export class Rotation {
  readonly #parts: RotationParts;
  /** The rotation whose new secrets this process has read at its start. */
  #startedWith: string | undefined;
  #isRestarting = false;
  readonly #createdAt: number;
  readonly #jobs: Jobs<null>;
  #services: RotationServices | undefined;

  constructor(parts: RotationParts) {
    this.#parts = parts;
    if (this.#job?.phase === "restart") this.#startedWith = this.#job.id;
    this.#createdAt = this.#parts.jobs.clock.now();
    this.#jobs = parts.jobs.define("rotation", {
      schema: z.null(),
      step: (job) => this.#step(job, this.#services as RotationServices),
      cancel: "some hosts may already use the new secrets.",
    });
    if (this.#job) this.#begin(this.#job);
  }

  open(services: RotationServices): void {
    this.#services = services;
    this.#jobs.open();
  }

  #begin({ by, startedAt }: StoredRotation): void {
    this.#jobs.start({ title: "The rotation of secrets", startedBy: by.name, startedAt, data: null });
  }

  /** The rotation in progress. */
  get #job(): StoredRotation | undefined {
    const { rotation } = this.#parts.memory.value;
    return rotation?.phase === "done" ? undefined : rotation;
  }

  async #hasAlertWebhooks(): Promise<boolean> {
    return (await this.#parts.alerts.list(null)).some(({ channel }) => channel === "webhook");
  }

  /** Until this manager has restarted, some hosts have the old administration token and others the new one. */
  get otherAdminTokens(): string[] {
    const job = this.#job;
    const isMixed = job?.phase === "install" || (job?.phase === "restart" && this.#startedWith !== job.id);
    return isMixed ? stagedVersions(this.#parts.server.layout.authority, dataLayout("").adminToken) : [];
  }

  async show(): Promise<RotationStatus> {
    const { server, cluster, memory, nodes } = this.#parts;
    const last = memory.value.rotation;
    const clients = (await this.#parts.clients.list()).flatMap((each) => (each.revokedAt === null ? each.client : []));
    const holdings = { clients, hasAlertWebhooks: await this.#hasAlertWebhooks() };
    return {
      rotation: last
        ? {
            id: last.id,
            groups: last.groups,
            phase: last.phase,
            startedBy: last.by.name,
            startedAt: new Date(last.startedAt).toISOString(),
            endedAt: last.endedAt === null ? null : new Date(last.endedAt).toISOString(),
            detail: this.#jobs.running[0]?.stored.detail ?? null,
            effects: last.groups.map((group) => EFFECTS[group]),
          }
        : null,
      lockedOut: nodes.all
        .filter(({ name }) => nodes.isLockedOut(name))
        .map(({ name }) => ({ subject: name, action: howToReturn(name, !nodes.isLocal(name)) })),
      notReplaced: notReplaced({ data: server.environment.data, cluster, groups: last?.groups ?? [], ...holdings }),
    };
  }

  /** Does nothing if the same secrets are being rotated already. */
  async start(secrets: SecretGroup | "all", { name, via }: Actor): Promise<void> {
    const { memory, joining } = this.#parts;
    // Receivers would drop the alerts that are signed with a key they do not have.
    const spared = secrets === "all" && (await this.#hasAlertWebhooks()) ? "alert-key" : undefined;
    const groups = secrets === "all" ? SECRET_GROUPS.filter((group) => group !== spared) : [secrets];
    const problem = this.#job ? undefined : await this.#startProblem(groups);
    if (problem !== undefined) throw new AdministrationError("refused", `Nothing was rotated: ${problem}`);
    const running = this.#job;
    if (running && groups.every((group) => running.groups.includes(group))) return;
    this.#jobs.admit();
    if (groups.includes("authority") || groups.includes("access")) joining.withdrawInvitations();
    const begun = { phase: "prepare", startedAt: this.#parts.jobs.clock.now(), endedAt: null } as const;
    memory.value.rotation = { id: randomUUID(), groups, by: { name, via }, rekeyed: [], ...begun };
    this.#begin(memory.value.rotation);
    await memory.saved();
  }

  async #startProblem(groups: readonly SecretGroup[]): Promise<string | undefined> {
    const { nodes, restartProblem, server } = this.#parts;
    const down = this.#downNodes(0);
    const needed = down.length > 0 ? this.#whyNeeded(down, groups) : undefined;
    if (needed !== undefined) return `${down.join(", ")} must be up first: ${needed}`;
    const { server: name, component, node } = server.environment;
    const problem = await restartProblem({ name, component, node });
    if (problem !== undefined) return `the manager might not start again: ${problem}`;
    const others = includedNodes(nodes).filter((node) => !down.includes(node));
    return rolloutProblem(this.#parts, others);
  }

  #downNodes(forMs: number): string[] {
    const { nodes, registry } = this.#parts;
    return includedNodes(nodes).filter((name) => {
      const node = registry.node(name);
      return node?.state === "down" && this.#parts.jobs.clock.now() - node.since >= forMs;
    });
  }

  /** Why a rotation cannot lock out these nodes. Only a new authority keeps a host with old secrets from coming back. */
  #whyNeeded(down: readonly string[], groups: readonly SecretGroup[]): string | undefined {
    const { cluster, nodes, registry, gate } = this.#parts;
    if (cluster.kubernetes || down.some((node) => nodes.isHere(node))) return "its agent must get the new secrets";
    if (!groups.includes("authority")) return "only a rotation that includes the authority can leave a host out";
    const lost = registry.servers.filter(({ node }) => down.includes(node) || nodes.isLockedOut(node));
    const serversOf = (group: string) => lost.flatMap(({ server, component }) => (component === group ? server : []));
    return (
      gate.obstacleTo(serversOf("state-master"), "rebuild") ?? gate.obstacleTo(serversOf("state-replica"), "rebuild")
    )?.detail;
  }

  async #step(job: Job<null>, services: RotationServices): Promise<Status> {
    const { rotation } = this.#parts.memory.value;
    if (!rotation) return LOST;
    while (rotation.phase !== "done") {
      job.progress = { done: ROTATION_PHASES.indexOf(rotation.phase), total: ROTATION_PHASES.length - 1 };
      await this.#parts.memory.saved();
      const wait = await this.#work(rotation, services);
      if (wait) return wait;
      this.#enter(rotation, ROTATION_PHASES[ROTATION_PHASES.indexOf(rotation.phase) + 1] ?? "done");
    }
    return done(`replaced ${rotation.groups.join(", ")}`);
  }

  #enter(job: StoredRotation, phase: StoredRotation["phase"]): void {
    const before = { ...job };
    Object.assign(job, { phase, endedAt: phase === "done" ? this.#parts.jobs.clock.now() : null });
    if (this.#parts.memory.write()) return;
    Object.assign(job, before);
    throw new Error("the manager's disk is full");
  }

  /** Undefined when the phase is complete. */
  async #work(job: StoredRotation, services: RotationServices): Promise<Wait | undefined> {
    const { server, cluster } = this.#parts;
    const { data } = server.environment;
    this.#lockOutAbsent(job);
    if (job.phase !== "retire" && readStaged(server.layout.authority)?.id !== job.id) {
      // Past the first phase, only a restored cluster lacks the staged secrets. It starts over.
      this.#enter(Object.assign(job, { rekeyed: [] }), "prepare");
      this.#startedWith = undefined;
      await stageSecrets(data, cluster.name, job);
    }
    const hasChanged = applyPhase(data, job.phase);
    if (job.phase === "restart") return this.#restart(job, hasChanged);
    const wait = await rollOut(this.#parts, job);
    if (wait) return wait;
    // This host's own agent may have written files that it fetched before this phase.
    if (applyPhase(data, job.phase)) return working("distributing the secrets again");
    const hasAccess = job.groups.includes("access");
    // Logins end before the restart, which empties this manager's caches. Until then, they could create API tokens.
    if (job.phase === "install" && hasAccess) await services.people.revokeLogins();
    if (job.phase === "renew" && hasAccess) {
      this.#parts.joining.withdrawInvitations();
      for (const { name, state } of await services.tokens.list())
        if (state === "active") await services.tokens.revoke(name);
    }
    if (job.phase === "retire") await this.#recordEnd(job, services.audit);
    return undefined;
  }

  /** A manager that has just taken over has not given the nodes time to report. */
  #lockOutAbsent({ groups }: StoredRotation): void {
    const down =
      this.#parts.jobs.clock.now() - this.#createdAt < LOCK_OUT_AFTER_MS ? [] : this.#downNodes(LOCK_OUT_AFTER_MS);
    if (this.#whyNeeded(down, groups) === undefined) for (const node of down) this.#parts.joining.lockOut(node);
  }

  /** A manager reads its keys when it takes over. Only the user key it reads at each use. */
  #restart({ id, groups }: StoredRotation, hasChanged: boolean): Wait | undefined {
    if (hasChanged) this.#startedWith = undefined;
    if (this.#startedWith === id || groups.every((group) => group === "user-key")) return undefined;
    if (!this.#isRestarting) this.#parts.membership.replace(this.#parts.server.environment.server);
    this.#isRestarting = true;
    return working("restarting the configuration manager");
  }

  async #recordEnd({ id, groups, by }: StoredRotation, audit: AuditTrail): Promise<void> {
    const { nodes } = this.#parts;
    const lockedOut = nodes.all.map(({ name }) => name).filter((name) => nodes.isLockedOut(name));
    const subject = groups.join(", ");
    const summary = `Complete the rotation of ${subject}${lockedOut.length > 0 ? `, without ${lockedOut.join(", ")}` : ""}`;
    const detail = JSON.stringify({ id, groups, lockedOut });
    const record = { action: "rotation.complete", subject, reason: null, detail, summary };
    await audit.append({ actor: { ...by, role: "admin" }, ...record, outcome: "succeeded" });
  }
}
