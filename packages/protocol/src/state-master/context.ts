/**
 * What the parts of the primary share during one step: the replicated state, the clocks and the effect list. The parts
 * never access each other's state; `primary.ts` connects them.
 */
import type { MessagesTo, ServerName, Slot } from "@redoubt/shared";
import { type Instant, type SendEffect, send } from "../core.ts";
import type { MasterCommand } from "./commands.ts";
import type { MetadataState } from "./metadata/metadata-state.ts";

export class MasterContext {
  /** Replaced as a whole by a checkpoint or a snapshot, never while this master is the primary. */
  state: MetadataState;
  /** Backpressure: a majority of databases lags too far, so nothing more is verified until they catch up. */
  isHeldBack = false;
  now = 0;
  wall = 0;
  /** Everything up to this slot is in {@link state}. */
  applied: Slot = 0;
  #sends: SendEffect[] = [];
  #commands: MasterCommand[] = [];
  readonly #confirm: () => number;

  constructor(state: MetadataState, confirm: () => number) {
    this.state = state;
    this.#confirm = confirm;
  }

  get instant(): Instant {
    return { now: this.now, wall: this.wall };
  }

  /** Asks the other masters to confirm this one's leadership. The returned number is confirmed later, or never. */
  askForConfirmation(): number {
    return this.#confirm();
  }

  send<Receiver extends keyof MessagesTo>(component: Receiver, to: ServerName, message: MessagesTo[Receiver]): void {
    this.#sends.push(send(component, to, message));
  }

  /** Proposes at the end of the step. The command is lost if leadership is, so the requester must retry. */
  propose(command: MasterCommand): void {
    this.#commands.push(command);
  }

  takeSends(): SendEffect[] {
    const sends = this.#sends;
    this.#sends = [];
    return sends;
  }

  takeCommands(): MasterCommand[] {
    const commands = this.#commands;
    this.#commands = [];
    return commands;
  }
}

/** Timeouts, intervals and limits of the primary. Times are in milliseconds. */
export const MASTER_TIMES = {
  /** Minimum interval between checks of pending work. */
  maintenanceMs: 20,
  /** Interval when no work is pending and only heartbeats to followers are due. */
  idleMaintenanceMs: 100,
  /** Verified changes gathered into one command for at most this long. */
  verifyBatchMs: 10,
  promiseResendMs: 100,
  fenceResendMs: 100,
  /** A command without effect after this long is proposed again. */
  commandResendMs: 500,
  followerHeartbeatMs: 200,
  /** Heartbeat and work interval once nothing has been decided for a while. */
  restingHeartbeatMs: 1_000,
  /** How long a member's pending record may block a closing before a new epoch decides it. */
  closingStuckMs: 1000,
  /** The regulator asks again every 300 ms; a closing nobody asks for is dropped. */
  closingForgottenMs: 10_000,
  /** Members report again every 500 ms; a reported change nobody repeats is dropped. */
  candidateForgottenMs: 10_000,
  /** Decided slots that a majority of databases may lag before the primary waits for them. */
  lagSlotsMax: 8192,
  /** Slots of a backlog that a master applies per tick. */
  applySlots: 32,
  /** Old outcomes that a master indexes or deletes per step. */
  tidiedOutcomes: 16,
  /** Database rows per lookup of old decisions, and the lookup's retry interval. */
  lookupSlots: 256,
  lookupResendMs: 1000,
  /** Limit and timeout for queries about unknown outcomes that wait for a confirmation of leadership. */
  unconfirmedMax: 256,
  unconfirmedMs: 1000,
  /** Back-off between epochs caused by one member's gaps and restarts: initial (then doubled) and maximum. */
  epochPauseMs: 250,
  epochPauseMsMax: 8_000,
  /** A replica that lags further is not admitted yet, because it would delay its first epoch. */
  joinerLagSlotsMax: 1_024,
} as const;
