/**
 * Carries out one job of moves (ADR 0041). Each step acts on what the manager observes at that moment and can be repeated,
 * so the next manager continues from the stored job.
 *
 * A running server is stopped, placed on its new node once its agent confirms the exit, and awaited until it is ready. Only
 * one moves at a time. The servers of a revoked node are down anyway, so they all move at once.
 */
import { keepsState, logsObstacle } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { Status } from "../../cluster/jobs/job.ts";
import type { JobRunner } from "../../cluster/jobs/runner.ts";
import type { Joining } from "../../cluster/nodes/joining.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { PlacementAnswer } from "../../links/state-link.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import { isAnyAdvancing, recoveriesOf } from "../../membership/server-tasks.ts";
import { blockedBy, type Wait } from "../../membership/waits.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import type { StoredMove, StoredMoveJob } from "../../storage/stored-moves.ts";
import { readyServers } from "./move-readiness.ts";

/** How long a move may be held up before it is reported as failed. @limit Hosts */
const MOVE_STALL_MS = 180_000;
/** How long a moved replica or master may make no progress with copying its data. @limit Hosts */
const MOVE_COPY_MS = 60 * 60_000;
/** A stopped server is started again once another has failed, or if it is needed for this long. A handover takes less. */
const UNSAFE_MS = 5_000;
/** For this long, a moved server that does not respond yet counts as starting. */
const START_MS = 15_000;

export interface MoveRunParts {
  readonly registry: Pick<Registry, "server" | "node">;
  readonly membership: Pick<Membership, "placement" | "version" | "find" | "end" | "relocate" | "orderRebuild">;
  readonly nodes: Pick<NodeRecords, "get" | "update">;
  readonly joining: Pick<Joining, "revoke">;
  readonly regulator: Pick<RegulatorLink, "name" | "drain" | "endDrain">;
  readonly gate: Pick<DisruptionGate, "obstacleTo" | "causeOf">;
  readonly jobs: JobRunner;
  readonly memory: MemoryPart<"moves", "membership" | "convictions">;
}

interface Observed {
  readonly groups: PlacementAnswer | undefined;
  readonly ready: readonly ServerName[];
  readonly nowMs: number;
  readonly otherJob: Wait | undefined;
}

export class MoveRun {
  readonly job: StoredMoveJob;
  readonly #parts: MoveRunParts;
  /** Set during each step by whatever holds the job up. */
  #holdUp: Pick<Wait, "state" | "subject"> | undefined;
  #progressAtMs: number | undefined;
  #activeAtMs = 0;
  #safeAtMs: number | undefined;

  constructor(parts: MoveRunParts, job: StoredMoveJob) {
    this.#parts = parts;
    this.job = job;
  }

  get status(): Status {
    const { state, detail } = this.job;
    if (state === "running") return { state: "working", ...this.#holdUp, detail };
    return { state: state === "stopped" ? "cancelled" : state, detail };
  }

  async step(groups: PlacementAnswer | undefined, otherJob: Wait | undefined): Promise<void> {
    const { job } = this;
    if (job.state !== "running") return;
    const { membership, jobs } = this.#parts;
    const nowMs = jobs.clock.monotonicMs();
    const seen = { groups, nowMs, otherJob, ready: readyServers(this.#parts, groups) };
    const stray = this.#open.find(
      ({ server, state, from, to }) => membership.find(server)?.node !== (state === "starting" ? to : from),
    );
    if (stray) return this.end("failed", `${stray.server} is no longer where the plan expects it.`);
    for (const move of this.#open)
      if (move.state === "starting" && seen.ready.includes(move.server)) this.#arrive(move, nowMs);
    if (this.#open.length === 0) return this.#complete();
    this.#holdUp = undefined;
    job.detail = (await this.#revokeIfLost(seen)) ?? this.#advance(seen);
    this.#watchTime(nowMs);
  }

  /** A server that is not on its new node yet stays on the old one, and runs again. */
  end(state: "done" | "failed" | "stopped", detail: string): void {
    const { job } = this;
    const { nodes, membership } = this.#parts;
    if (job.state !== "running") return;
    for (const move of this.#open) {
      if (move.state === "stopping") this.#rollBack(move);
      // A lasting order would empty the journal again in a restored folder.
      else if (move.state === "starting") membership.orderRebuild(move.server, undefined);
    }
    if (this.#leaving !== undefined) nodes.update(this.#leaving, { state: "active" });
    Object.assign(job, { state, detail, endedAt: this.#parts.jobs.clock.now() });
    this.#parts.memory.write();
  }

  get #open(): StoredMove[] {
    return this.job.moves.filter(({ state }) => state !== "done");
  }

  /** Undefined once the node is revoked, even if a new host has joined under its name. */
  get #leaving(): string | undefined {
    const { node } = this.job;
    return node !== null && this.#parts.nodes.get(node)?.state === "leaving" ? node : undefined;
  }

  async #complete(): Promise<void> {
    const { node, moves } = this.job;
    if (this.#leaving !== undefined) await this.#parts.joining.revoke(this.#leaving);
    const [only] = moves.length === 1 && node === null ? moves : [];
    if (only) return this.end("done", `${only.server} is ready on ${only.to}.`);
    const moved = `${moves.length} ${moves.length === 1 ? "server was" : "servers were"} moved`;
    this.end("done", node === null ? `${moved}.` : `${moved}, and ${node} is removed.`);
  }

  /** A silent host may only be cut off from the manager, so it is revoked before its servers get successors. */
  async #revokeIfLost(seen: Observed): Promise<string | undefined> {
    const node = this.#leaving;
    if (node === undefined || this.#parts.registry.node(node)?.state !== "down") return undefined;
    const left = this.#open.filter(({ state }) => state !== "starting");
    const [obstacle] = left.flatMap((move) => this.#obstacleTo(move, seen) ?? []);
    if (obstacle !== undefined) return obstacle;
    await this.#parts.joining.revoke(node);
    return `${node} is down and was revoked.`;
  }

  /** Returns what the job is doing or waiting for. */
  #advance(seen: Observed): string {
    const isStranded = ({ state, from }: StoredMove): boolean => state !== "starting" && !this.#parts.nodes.get(from);
    const waits = this.#open
      .filter(isStranded)
      .flatMap((move) => this.#obstacleTo(move, seen) ?? this.#relocate(move, seen) ?? []);
    const stopping = this.#open.find((move) => move.state === "stopping" && !isStranded(move));
    if (stopping) waits.push(...[this.#stop(stopping, seen) ?? []].flat());
    waits.push(
      ...this.#open.filter(({ state }) => state === "starting").map((move) => this.#describeStart(move, seen)),
    );
    const [next] = this.#open;
    return waits.length > 0 || !next ? waits.join(" ") : this.#begin(next, seen);
  }

  #block(subject: string | undefined, detail: string): string {
    this.#holdUp ??= { state: "blocked", subject };
    return detail;
  }

  #obstacleTo(move: StoredMove, { ready }: Observed): string | undefined {
    const { registry, membership, gate } = this.#parts;
    if (registry.node(move.to)?.state !== "up")
      return this.#block(move.to, `${move.to}, which is to run ${move.server}, is not up.`);
    const wait = gate.obstacleTo([move.server], "rebuild");
    if (wait?.state === "blocked") this.#holdUp ??= wait;
    if (wait) return `The move of ${move.server} waits: ${wait.detail}.`;
    const loss = logsObstacle(move, { placement: membership.placement, ready, mayLoseLogs: this.job.force });
    return loss && this.#block(undefined, `${loss.sentence} ${loss.remedy}`);
  }

  #begin(move: StoredMove, seen: Observed): string {
    const { registry, membership, regulator } = this.#parts;
    if (seen.otherJob) return `The move waits: ${seen.otherJob.detail}.`;
    if (registry.node(move.from)?.state !== "up")
      return this.#block(move.from, `${move.from}, which runs ${move.server}, is not up.`);
    const obstacle = this.#obstacleTo(move, seen);
    if (obstacle !== undefined) return obstacle;
    move.state = "stopping";
    move.wasStopped = membership.find(move.server)?.ended !== undefined;
    this.#safeAtMs = seen.nowMs;
    this.#parts.memory.write();
    // It finishes its requests until the next step stops it.
    if (move.component === "execution-server") regulator.drain([move.server]);
    return `${move.server} is stopping on ${move.from}.`;
  }

  #stop(move: StoredMove, seen: Observed): string | undefined {
    const { registry, membership, gate } = this.#parts;
    const obstacle = this.#obstacleTo(move, seen);
    if (obstacle === undefined || this.#safeAtMs === undefined) this.#safeAtMs = seen.nowMs;
    if (obstacle !== undefined) {
      const hasFailed = gate.obstacleTo([move.server], "rebuild")?.state === "blocked";
      if (hasFailed || seen.nowMs - this.#safeAtMs > UNSAFE_MS) this.#rollBack(move);
      return obstacle;
    }
    if (membership.find(move.server)?.ended === undefined)
      membership.end(move.server, "stopped", `the move to ${move.to}`);
    const hasOrder = (registry.node(move.from)?.membershipVersion ?? 0) >= membership.version;
    const hasExited = hasOrder && registry.server(move.server)?.report?.pid === null;
    if (hasExited) return this.#relocate(move, seen);
    if (registry.node(move.from)?.state !== "down") return `${move.server} is stopping on ${move.from}.`;
    return this.#block(move.from, `${move.from}, which is to stop ${move.server}, is down.`);
  }

  #rollBack(move: StoredMove): void {
    move.state = "pending";
    if (!move.wasStopped) this.#parts.membership.end(move.server, undefined);
    this.#parts.regulator.endDrain([move.server]);
    this.#parts.memory.write();
  }

  /** Returns what it waits for, if it cannot place the server yet. */
  #relocate(move: StoredMove, { groups, ready, nowMs }: Observed): string | undefined {
    const { membership, regulator, registry } = this.#parts;
    const { server, component, to } = move;
    if (component === "traffic-regulator") {
      // A regulator that finds its own name on the lease takes over with its own logs, which would be empty.
      const hasBackup = ready.some((name) => name !== server && registry.server(name)?.component === component);
      const { name: primary } = regulator;
      const hasSuccessor =
        primary !== server && ready.includes(primary) && registry.server(primary)?.health?.role === "primary";
      if (hasBackup && !hasSuccessor) return `A standby is taking over from ${server}.`;
    }
    move.state = "starting";
    move.formerJournal = groups?.find(({ journals }) => journals?.[server] !== undefined)?.journals?.[server];
    // The new node may still have a journal from an earlier stay of this server.
    membership.relocate(server, to, keepsState(component) ? this.job.id : undefined);
    regulator.endDrain([server]);
    this.#progressAtMs = nowMs;
    return undefined;
  }

  #arrive(move: StoredMove, nowMs: number): void {
    move.state = "done";
    this.#parts.membership.orderRebuild(move.server, undefined);
    this.#parts.memory.write();
    this.#progressAtMs = nowMs;
  }

  #isCopying({ server, component, state, to }: StoredMove): boolean {
    const { registry } = this.#parts;
    const isRunning = registry.server(server)?.report?.state === "running" && registry.node(to)?.state === "up";
    return state === "starting" && keepsState(component) && isRunning;
  }

  #describeStart(move: StoredMove, { nowMs }: Observed): string {
    const { registry } = this.#parts;
    const { server, component, to } = move;
    if ((registry.node(to)?.state ?? "down") === "down")
      return this.#block(to, `${to}, which is to run ${server}, is down.`);
    const report = registry.server(server)?.report;
    if (report?.state === "exited")
      return this.#block(server, `${server} exited on ${to}: ${report.lastExit?.cause}. See its log.`);
    const isLate = nowMs - (this.#progressAtMs ?? nowMs) > START_MS;
    const blocked = isLate ? blockedBy(this.#parts, [server]) : undefined;
    if (blocked) return this.#block(server, `The move is ${blocked.detail}.`);
    if (keepsState(component) && report?.state === "running" && report.rebuilt !== this.job.id)
      return this.#block(to, `The old journal of ${server} on ${to} could not be emptied. See the log of ${to}.`);
    return this.#isCopying(move) ? `${server} is copying its data to ${to}.` : `${server} is starting on ${to}.`;
  }

  #watchTime(nowMs: number): void {
    this.#progressAtMs ??= nowMs;
    const { registry, membership } = this.#parts;
    // A move also waits for the other servers of its group.
    const awaited = membership.placement.filter((each) => this.#open.some((move) => move.component === each.component));
    if (isAnyAdvancing(recoveriesOf(awaited.map(({ server }) => registry.server(server))))) this.#progressAtMs = nowMs;
    if (this.#open.some((move) => this.#isCopying(move))) this.#activeAtMs = nowMs;
    const isStalled = nowMs - Math.max(this.#progressAtMs, this.#activeAtMs) > MOVE_STALL_MS;
    if (!isStalled && nowMs - this.#progressAtMs <= MOVE_COPY_MS) return;
    const minutes = (isStalled ? MOVE_STALL_MS : MOVE_COPY_MS) / 60_000;
    this.end("failed", `No server finished its move within ${minutes} minutes. ${this.job.detail}`);
  }
}
