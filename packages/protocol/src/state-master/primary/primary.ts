/**
 * The primary master's duties: collecting reports, verifying changes, settling epochs and closing requests. Its state
 * is volatile, and a new primary rebuilds it from the retries of replicas and the regulator. The primary only proposes
 * commands; they take effect when they are applied to the replicated state.
 */
import {
  type ClaimPrimaryMessage,
  type DamageMessage,
  isRequestId,
  type RequestEpochMessage,
  type RequestId,
  type ServerName,
  type ShortcutClaim,
  type ToStateMaster,
} from "@redoubt/shared";
import type { Sender } from "../../core.ts";
import { type MasterChange, type MasterCommand, toMasterChange } from "../commands.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isOpeningOutdated, isValidOpening } from "../metadata/metadata-epochs.ts";
import { mayTake } from "../metadata/metadata-outcomes.ts";
import { describeShortcut, unreleasedIn } from "../metadata/shortcut.ts";
import { SettlementDriver } from "../settlement/settlement-driver.ts";
import type { ChecksumAudit } from "./checksum-audit.ts";
import { Closings } from "./closings.ts";
import type { EpochRequests } from "./epoch-requests.ts";
import { ErasureDriver } from "./erasure-driver.ts";
import { HorizonDriver } from "./horizon-driver.ts";
import type { JoinDriver } from "./join-driver.ts";
import type { MembershipKeeper } from "./membership-keeper.ts";
import { ReportCollector } from "./report-collector.ts";
import { VerifyPipeline } from "./verify-pipeline.ts";

/** Maximum request IDs per query. */
const OUTCOMES_MAX = 4096;
interface UnconfirmedQuestion {
  readonly answer: () => void;
  readonly number: number;
  readonly askedAt: number;
}

const NONCE_MAX = 128;

const DAMAGE_EVENTS_MAX = 256;

/** What every master has, primary or not. */
export interface PrimaryParts {
  readonly requests: EpochRequests;
  readonly membership: MembershipKeeper;
  readonly audit: ChecksumAudit;
  readonly joins: JoinDriver;
  readonly managers: readonly ServerName[];
}

export class Primary {
  readonly #context: MasterContext;
  readonly #requests: EpochRequests;
  readonly #membership: MembershipKeeper;
  readonly #audit: ChecksumAudit;
  readonly #joins: JoinDriver;
  readonly #managers: readonly ServerName[];
  readonly #collector: ReportCollector;
  readonly #pipeline: VerifyPipeline;
  readonly #settlements: SettlementDriver;
  readonly #closings: Closings;
  readonly #horizon: HorizonDriver;
  readonly #erasure: ErasureDriver;
  #unconfirmed: UnconfirmedQuestion[] = [];

  constructor(context: MasterContext, parts: PrimaryParts) {
    this.#context = context;
    this.#requests = parts.requests;
    this.#membership = parts.membership;
    this.#audit = parts.audit;
    this.#joins = parts.joins;
    this.#managers = parts.managers;
    this.#collector = new ReportCollector(context, (...report) => this.#abortRepeated(...report));
    this.#settlements = new SettlementDriver(context, (clusters) => this.#pipeline.hasInFlight(clusters));
    this.#pipeline = new VerifyPipeline(context, this.#collector, (cluster) => this.#settlements.isHeldBack(cluster));
    this.#closings = new Closings(context);
    this.#horizon = new HorizonDriver(context, parts.requests);
    this.#erasure = new ErasureDriver(context);
  }

  /** On becoming the primary, and on ceasing to be it. */
  reset(): void {
    this.#collector.clear();
    this.#pipeline.clear();
    this.#settlements.clear();
    this.#closings.clear();
    this.#horizon.clear();
    this.#erasure.clear();
    this.#joins.clear();
    this.#unconfirmed = [];
    this.#membership.clear();
  }

  /** After commands were applied; also once on becoming the primary, with none. */
  applied(commands: readonly MasterCommand[]): void {
    let hasSettled = false;
    if (commands.some(({ kind }) => kind !== "verify" && kind !== "close")) this.#membership.review();
    for (const command of commands) {
      if (command.kind === "identify") this.#closings.forget(command.server);
      else if (command.kind === "verify") this.#pipeline.applied(command);
      else if (command.kind === "settle") {
        hasSettled = true;
        this.#settlements.settleApplied(command.epoch);
      }
    }
    this.#settlements.sync();
    this.#settlements.run();
    if (!hasSettled) return;
    this.#collector.dropDead();
    this.#pipeline.offer(this.#collector.all());
  }

  /** Checks pending work, every {@link MASTER_TIMES.maintenanceMs} while there is any. */
  run(): void {
    this.#settlements.run();
    this.#closings.run();
    this.#erasure.run();
    if (!this.#erasure.holdsHorizon) this.#horizon.run();
    this.#joins.run();
    this.#requests.run();
    this.#membership.run();
    this.#collector.prune();
  }

  get isWaiting(): boolean {
    return (
      this.#settlements.isWaiting ||
      this.#closings.isWaiting ||
      this.#requests.isWaiting ||
      this.#membership.isWaiting ||
      this.#horizon.isWaiting ||
      this.#erasure.isWaiting ||
      this.#joins.isWaiting
    );
  }

  /** At the end of every step. */
  flush(): void {
    this.#pipeline.flush();
  }

  get flushAt(): number {
    return this.#pipeline.flushAt;
  }

  receive(from: Sender, message: ToStateMaster): void {
    switch (message.kind) {
      case "report":
        this.#pipeline.offer(this.#collector.take(from, message));
        break;
      case "promised":
        this.#settlements.promised(from.server, message);
        break;
      case "fenced":
        this.#closings.fenced(from.server, message);
        break;
      case "gap":
        this.#requests.gap(from.server, message);
        break;
      case "requestEpoch":
        this.#requestEpoch(from, message);
        break;
      case "close":
        if (this.#mayOrder(from) && isRequestId(message.requestId) && !this.#closings.want(message))
          this.#sendOutcomes(from, [message.requestId]);
        break;
      case "outcomeOf":
        this.#sendOutcomes(from, message.requests.slice(0, OUTCOMES_MAX));
        break;
      case "claimPrimary":
        if (message.shortcut) this.#claimShortcut(from, message, message.shortcut);
        else this.#claimPrimary(from, message);
        break;
      case "askPrimary":
        if (message.round === undefined) this.#sendPrimary(from);
        else this.#whenConfirmed(() => this.#sendPrimary(from, message.round));
        break;
      case "checksums": {
        const whole = this.#audit.take(from.server, message);
        if (whole) this.#membership.whole(from.server, whole);
        break;
      }
      case "damage":
        this.#reportDamage(from, message);
        break;
      case "retention":
        this.#horizon.command(from.server, message);
        break;
      case "erasure":
        this.#erasure.command(from, message);
        break;
      case "erasurePlanned":
        this.#erasure.planned(from.server, message);
        break;
      case "snapshotTaken":
        (message.forJoin ? this.#joins : this.#horizon).taken(from.server, message);
        break;
      case "changeMasters":
        this.#settlements.failed(message.failedReplicas ?? []);
        break;
      case "paxos":
      case "follow":
      case "askErasureRoots":
      case "metadataQuery":
      case "fetchRows":
      case "rows":
        // Handled by every master, primary or not (`state-master.ts`), or by the driver.
        break;
    }
  }

  /** Only the regulator that holds the lease may move leases and close requests; before there is one nothing is at stake. */
  #mayOrder(from: Sender): boolean {
    const lease = this.#context.state.leases.get("traffic-regulator");
    return lease === undefined || lease.server === from.server;
  }

  #requestEpoch(from: Sender, message: RequestEpochMessage): void {
    if (!this.#mayOrder(from)) return;
    const { clusters, epochMax, holder, members, faultsTolerated, part } = message;
    const { state } = this.#context;
    const isUnreleased = unreleasedIn(state);
    const invalid = message.invalid.flatMap(({ ifUnreleased, ...name }) => {
      const survivor = state.survivors.get(name.digest);
      return !ifUnreleased || (survivor && isUnreleased(toMasterChange(survivor))) ? [name] : [];
    });
    const opening = { clusters, epochMax, holder, members, faultsTolerated, invalid, ...(part ? { part } : {}) };
    if (!isValidOpening(opening) || isOpeningOutdated(state, opening)) return;
    this.#context.propose({ kind: "openEpoch", ...opening });
  }

  /** Acknowledges events after forwarding them. The manager recognises duplicates by their numbers. */
  #reportDamage(from: Sender, message: DamageMessage): void {
    const events = message.events.slice(0, DAMAGE_EVENTS_MAX);
    const last = events.at(-1);
    if (!last) return;
    for (const manager of this.#managers)
      this.#context.send("configuration-manager", manager, { kind: "storageEvents", server: from.server, events });
    this.#context.send("state-replica", from.server, { kind: "damageNoted", through: last.number });
  }

  /**
   * Decided outcomes are final and are returned immediately. "Not decided" could be stale on a deposed leader, so it is
   * returned only after a majority has confirmed this master's leadership since the query arrived.
   */
  #sendOutcomes(from: Sender, requests: readonly RequestId[]): void {
    if (from.component !== "traffic-regulator") return;
    if (requests.every((requestId) => this.#context.state.outcomes.has(requestId))) this.#send(from.server, requests);
    else this.#whenConfirmed(() => this.#send(from.server, requests));
  }

  #whenConfirmed(answer: () => void): void {
    if (this.#unconfirmed.length >= MASTER_TIMES.unconfirmedMax) return;
    const number = this.#context.askForConfirmation();
    this.#unconfirmed.push({ answer, number, askedAt: this.#context.now });
  }

  /** At the end of every step: answers the queries whose confirmation is at most this number. */
  confirmed(number: number): void {
    if (this.#unconfirmed.length === 0) return;
    const { now } = this.#context;
    const waiting = this.#unconfirmed.filter((question) => question.number > number);
    for (const { answer, number: asked } of this.#unconfirmed) if (asked <= number) answer();
    this.#unconfirmed = waiting.filter(({ askedAt }) => now < askedAt + MASTER_TIMES.unconfirmedMs);
  }

  /** The other members refuse this batch, so their chains and the reporter's differ until the epoch ends. */
  #abortRepeated(reporter: ServerName, { links }: MasterChange, requests: readonly RequestId[]): void {
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    if (regulator !== undefined) this.#send(regulator, requests);
    for (const link of links) this.#requests.gap(reporter, link);
  }

  #send(to: ServerName, requests: readonly RequestId[]): void {
    if (requests.length === 0) return;
    const table = this.#context.state.outcomes;
    const outcomes = requests.map((requestId) => ({
      requestId,
      outcome: table.get(requestId) ?? table.getOld(requestId) ?? ({ kind: "unknown" } as const),
    }));
    const horizon = this.#context.state.retention?.horizon;
    this.#context.send("traffic-regulator", to, { kind: "outcomes", outcomes, ...(horizon && { horizon }) });
  }

  #claimShortcut({ server }: Sender, message: ClaimPrimaryMessage, { number }: ShortcutClaim): void {
    const { state } = this.#context;
    const lease = state.leases.get("traffic-regulator");
    if (lease?.server !== server || lease.nonce !== message.nonce) return;
    const shortcut = { ...describeShortcut(state), slot: this.#context.applied };
    const answer = { kind: "primaryIs", server, epoch: lease.epoch, shortcut } as const;
    if (number > shortcut.number) this.#context.propose({ ...message, server });
    else this.#context.send("traffic-regulator", server, answer);
  }

  #claimPrimary(from: Sender, { component, nonce, replaces, pause }: ClaimPrimaryMessage): void {
    if (from.component !== component || nonce === "" || nonce.length > NONCE_MAX) return;
    if (this.#context.state.nonces.has(nonce) && !pause) return;
    const claim = { component, server: from.server, ...(replaces === undefined ? {} : { replaces }) };
    if (mayTake(this.#context.state.leases.get(component), claim))
      this.#context.propose({ kind: "claimPrimary", nonce, ...claim, ...(pause && { pause }) });
    else this.#sendPrimary(from);
  }

  /** Without a round, the response may be stale. A claim based on it names the epoch, and is then refused. */
  #sendPrimary(from: Sender, round?: string): void {
    if (from.component !== "traffic-regulator") return;
    const { server, epoch } = this.#context.state.leases.get("traffic-regulator") ?? { server: "", epoch: 0 };
    this.#context.send("traffic-regulator", from.server, {
      kind: "primaryIs",
      server,
      epoch,
      ...(round === undefined ? {} : { round }),
    });
  }

  get maintenanceMs(): number {
    return this.isWaiting ? MASTER_TIMES.maintenanceMs : MASTER_TIMES.idleMaintenanceMs;
  }
}
