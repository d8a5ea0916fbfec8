/**
 * What one regulator knows about the others when they run on different hosts, and what follows from it (ADR 0040): to
 * whom a standby relays, when it takes over, and when a primary stops serving. Safety does not depend on any of it,
 * because the masters grant one claim per lease and every server refuses an older epoch.
 */
import type { Epoch, RegulatorSilenceMessage, RegulatorStatusMessage, ServerName } from "@redoubt/shared";
import { majority } from "../../quorum.ts";
import { type FailoverDecision, TIMEOUT_MS } from "./failover.ts";
import { TAKEOVER_SILENCE_MS } from "./lease-witness.ts";

export const REGULATOR_HEARTBEAT_MS = 200;
/** A status or a master's answer counts for this long. */
const FRESH_MS = 1_500;
/** Each standby lets the one before it try for this long. */
const STAGGER_MS = 1_000;

type Takeover = Exclude<FailoverDecision, { kind: "takeListener" }>;
const WAIT: Takeover = { kind: "wait" };

export interface KnownRegulator extends RegulatorStatusMessage {
  readonly server: ServerName;
  readonly heardAt: number;
}

export class RegulatorView {
  /** The configured servers. */
  masters: readonly ServerName[] = [];
  regulators: readonly ServerName[] = [];
  readonly #self: ServerName;
  readonly #answers = new Map<ServerName, RegulatorSilenceMessage>();
  readonly #others = new Map<ServerName, KnownRegulator>();
  #lease: { readonly server: ServerName; readonly epoch: Epoch; readonly knownAt: number } | undefined;
  readonly #startedAt: number;

  constructor(self: ServerName, now: number) {
    this.#self = self;
    this.#startedAt = now;
  }

  /** The newest lease that this regulator has heard of. */
  get newestEpoch(): Epoch {
    return Math.max(this.#lease?.epoch ?? 0, ...[...this.#answers.values()].map(({ epoch }) => epoch));
  }

  /** Messages can be delayed for as long as a partition lasts, so an older lease is ignored. */
  takeLease(server: ServerName, epoch: Epoch, now: number): void {
    if (!this.#lease || epoch > this.#lease.epoch) this.#lease = { server, epoch, knownAt: now };
  }

  takeSilence(master: ServerName, answer: RegulatorSilenceMessage, now: number): void {
    if (answer.askedAt >= this.#startedAt && answer.askedAt <= now) this.#answers.set(master, answer);
  }

  takeStatus(server: ServerName, status: RegulatorStatusMessage, now: number): void {
    this.#others.set(server, { ...status, server, heardAt: now });
    if (holdsLease(status)) this.takeLease(server, status.epoch, now);
  }

  connectionClosed(server: ServerName): void {
    this.#others.delete(server);
  }

  reachesMasters(now: number): boolean {
    return this.#freshAnswers(now).length >= majority(this.masters.length);
  }

  /** The holder of the newest lease, if it is another regulator and is responding. */
  primary(now: number): KnownRegulator | undefined {
    const { newestEpoch } = this;
    return this.#heard(now).find((other) => holdsLease(other) && other.epoch === newestEpoch);
  }

  /**
   * False for a primary that has been replaced, or is cut off from everybody. One that still hears another regulator
   * goes on: then the masters are probably down, nobody can replace it, and replies do not need them.
   */
  mayServe(epoch: Epoch, now: number): boolean {
    if (epoch < this.newestEpoch) return false;
    return this.reachesMasters(now) || this.#heard(now).length > 0;
  }

  /** @param copied epoch of the logs that this standby has copied completely */
  decide(copied: Epoch | undefined, now: number): Takeover {
    const lease = this.#lease;
    if (!lease || !this.reachesMasters(now) || lease.epoch < this.newestEpoch) return WAIT;
    const rivals = this.#heard(now).filter(({ reachesMasters }) => reachesMasters);
    if (rivals.some(({ role }) => role === "claiming")) return WAIT;
    // This regulator held the last lease, so its own logs are the newest.
    if (lease.server === this.#self) return { kind: "lead", logs: "own", replaces: undefined };
    if (lease.epoch === 0 && this.regulators.every((name) => this.#self <= name))
      return { kind: "lead", logs: "own", replaces: undefined };

    const own = copied ?? 0;
    const before = rivals.filter(
      ({ role, epoch, server }) => role === "backup" && (epoch > own || (epoch === own && server < this.#self)),
    );
    const waitMs = (copied === undefined ? TIMEOUT_MS : TAKEOVER_SILENCE_MS) + before.length * STAGGER_MS;
    const witnesses = this.#freshAnswers(now).filter(
      // A master that has not heard the holder yet is still counting its predecessor's silence.
      ({ epoch, silentMs }) => silentMs >= waitMs && (epoch === lease.epoch || now - lease.knownAt >= waitMs),
    );
    if (witnesses.length < majority(this.masters.length)) return WAIT;
    const replaces = lease.epoch === 0 ? undefined : lease.epoch;
    return { kind: "lead", logs: copied === undefined ? "own" : "copied", replaces };
  }

  #freshAnswers(now: number): RegulatorSilenceMessage[] {
    return this.masters
      .flatMap((master) => this.#answers.get(master) ?? [])
      .filter(({ askedAt }) => now - askedAt < FRESH_MS);
  }

  #heard(now: number): KnownRegulator[] {
    return [...this.#others.values()].filter(({ heardAt }) => now - heardAt < FRESH_MS);
  }
}

const holdsLease = ({ role }: RegulatorStatusMessage): boolean => role === "primary" || role === "leaving";
