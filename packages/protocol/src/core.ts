/**
 * The contract between a pure core and its driver (the cluster's runtime or the simulator).
 *
 * A core is a state machine that turns one input into an ordered list of effects. Every input carries the time, and
 * randomness and hashing are injected. A core does no I/O and uses no promises.
 *
 * The driver must:
 *
 *   1. perform the effects of a step in order;
 *   2. hold back every `send`, `publish` or other outward effect until all earlier `append`s, from this step or a
 *      previous one, are durable;
 *   3. set a timer for {@link Core.wakeAt} after each step, and deliver a `tick` when it fires (late is fine, early is not);
 *   4. after a crash, give a new core one `start` with the durable records in append order. These include every record
 *      that preceded a visible effect, and may include later ones.
 *
 * A {@link CheckpointedCore} does not hold its whole journal in memory, and reads records back by number. A record's
 * number is its position in the journal, counted from 0 and never reused; the core derives it by counting what it has
 * replayed and appended. For such a core the driver must also:
 *
 *   5. start it with at most one `restore`, then `replay`s with every record from the checkpoint's `through` (or 0) in
 *      order and without gaps, then one `start` with no records;
 *   6. keep a checkpoint only after every record below its `through` is synced, and never restore one whose `through` is
 *      beyond the end of the journal;
 *   7. answer every `readRecord` and `repairRecord`, in any order. A record appended earlier in the output is readable.
 *
 * A checkpoint only speeds up recovery: with an older one, or none, replay takes longer and yields the same state.
 */
import type { Component, Digest, MessagesTo, ServerName } from "@redoubt/shared";

export interface Sender {
  readonly component: Component;
  readonly server: ServerName;
}

/** Both clocks in milliseconds. `now` is monotonic, for timeouts; `wall` is since 1970, for display and tickets. */
export interface Instant {
  readonly now: number;
  readonly wall: number;
}

/** A core's current step: its clocks and its output effects, in order. */
export interface Step<Effect> extends Instant {
  readonly effects: Effect[];
}

export const put = <Effect>(step: Step<Effect>, effect: NoInfer<Effect>): void => {
  step.effects.push(effect);
};

/** The current set of state masters, which administrators can change at run time. */
export interface MastersInput {
  readonly kind: "masters";
  readonly masters: readonly ServerName[];
}

export type CommonInput<Message, Durable> =
  | (Instant & { readonly kind: "start"; readonly durable: readonly Durable[] })
  | (Instant & { readonly kind: "message"; readonly from: Sender; readonly message: Message })
  | (Instant & { readonly kind: "tick" });

/** Sends a message of the catalogue; the type ties the message to the component that receives it. */
export type SendEffect = {
  [Receiver in keyof MessagesTo]: {
    readonly kind: "send";
    readonly component: Receiver;
    readonly to: ServerName;
    readonly message: MessagesTo[Receiver];
  };
}[keyof MessagesTo];

export type CommonEffect<Durable> =
  /** `synced`: on disk (fdatasync) before later effects; `written`: handed to the system (survives kill -9), synced within 50 ms. */
  { readonly kind: "append"; readonly record: Durable; readonly durability: "synced" | "written" } | SendEffect;

export interface Core<Input, Effect> {
  /** Never throws on account of what a client or an execution server sent. */
  step(input: Input): Effect[];
  /** Monotonic milliseconds at which the core wants a tick; undefined when nothing is waiting. */
  readonly wakeAt: number | undefined;
}

/** Ordinal of a record in its journal, from 0. */
export type RecordNumber = number;

/** Replayed in place of a record that is corrupt on disk. */
export interface DamagedRecord {
  readonly kind: "damaged";
}

export const DAMAGED: DamagedRecord = { kind: "damaged" };

/** Inputs of a {@link CheckpointedCore} besides the common ones. */
export type CheckpointedInput<Durable> =
  /** Optional first input: an earlier result of `checkpoint()`, with its file checksum verified. */
  | (Instant & { readonly kind: "restore"; readonly checkpoint: readonly Uint8Array[]; readonly through: RecordNumber })
  /** A batch of records, the first of which has the number `first`. */
  | (Instant & {
      readonly kind: "replay";
      readonly first: RecordNumber;
      readonly records: readonly (Durable | DamagedRecord)[];
    })
  /** Answers `readRecord`. Undefined: unreadable, or its checksum is wrong. */
  | (Instant & {
      readonly kind: "recordRead";
      readonly number: RecordNumber;
      readonly token: string;
      readonly record: Durable | undefined;
    })
  /** Answers `repairRecord`. Not ok: these are not the bytes that were journalled, or the disk refused them. */
  | (Instant & { readonly kind: "recordRepaired"; readonly number: RecordNumber; readonly ok: boolean });

/** Effects of a {@link CheckpointedCore} besides the common ones. They need not wait for earlier appends to be durable. */
export type CheckpointedEffect<Durable> =
  /** `token` comes back with the answer. `fresh`: from the disk and not from a cache of the journal (scrubbing). */
  | { readonly kind: "readRecord"; readonly number: RecordNumber; readonly token: string; readonly fresh: boolean }
  /**
   * Writes a damaged record again in its place, if its bytes are those that the journal's hash chain binds, or if the core
   * vouches that it `isReplacement`. Earlier appends become durable first.
   */
  | {
      readonly kind: "repairRecord";
      readonly number: RecordNumber;
      readonly record: Durable;
      readonly isReplacement?: true;
    };

export interface Checkpoint {
  /** The checkpoint covers exactly the records below this number. */
  readonly through: RecordNumber;
  /** Opaque to the driver. */
  readonly parts: readonly Uint8Array[];
}

/** A core that supports checkpoints and reads its journal back. Recognised by its `checkpoint` method. */
export interface CheckpointedCore<Input, Effect> extends Core<Input, Effect> {
  /** Cheap enough to call every 100 000 records and at shutdown. Undefined before start or with damaged records. */
  checkpoint(): Checkpoint | undefined;
}

/** SHA-256 and HMAC-SHA-256, injected so that cores import nothing. */
export interface Hasher {
  sha256(bytes: Uint8Array): Digest;
  /** HMAC-SHA-256 of the 32 bytes of `digest` under the 32-byte key given in hexadecimal. */
  hmac(keyHex: string, digest: Digest): Digest;
}

/** Seeded generator of numbers in [0, 1). */
export type Random = () => number;

/** Narrow helper: `send("state-master", name, message)`. */
export function send<Receiver extends keyof MessagesTo>(
  component: Receiver,
  to: ServerName,
  message: MessagesTo[Receiver],
): SendEffect {
  return { kind: "send", component, to, message } as SendEffect;
}
