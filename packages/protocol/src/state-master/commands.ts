/**
 * The commands on which the state masters agree (docs/internals/protocol.md §3, §4, §5 and §7). A command records what its
 * proposer saw. Whether it takes effect is decided when it is applied, identically on every master (`metadata.ts`).
 */
import {
  type ChainLink,
  type ChangeName,
  type ClaimPrimaryMessage,
  type ClusterRange,
  type Digest,
  type Epoch,
  type ManifestEntry,
  type ObjectClusterNumber,
  readSummary,
  type RequestId,
  type ServerName,
  type Slot,
  type SnapshotName,
} from "@redoubt/shared";
import type { Hasher } from "../core.ts";
import { legacyManifest, type LegacyMasterChange } from "../legacy/master-changes.ts";
import { openSummary } from "../well-formed.ts";

/** A batch as commands and checkpoints hold it. `digest` is the digest of `summary`. */
export type LoggedChange = { readonly digest: Digest; readonly summary: Uint8Array } | LegacyMasterChange;

/** A batch as the masters examine it. */
export interface MasterChange {
  readonly digest: Digest;
  /** True only for reads that were decided before batches. */
  readonly readOnly: boolean;
  readonly executionServer: ServerName;
  readonly home: ObjectClusterNumber;
  readonly links: readonly ChainLink[];
  readonly manifest: readonly ManifestEntry[];
  readonly logged: LoggedChange;
}

export type OpenEpochCommand = {
  readonly kind: "openEpoch";
  readonly clusters: readonly ClusterRange[];
  /** No effect when any of the clusters has a newer epoch than this. */
  readonly epochMax: Epoch;
  readonly holder: ServerName;
  /** The requested members. The actual ones are chosen when the command is applied (`membership.ts`). */
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  readonly invalid: readonly ChangeName[];
  /** Applies to these clusters only, splitting part of a domain off to its own holder. */
  readonly part?: boolean;
};

export type SettleCommand = {
  readonly kind: "settle";
  readonly epoch: Epoch;
  /** Slot applied when the lists were classified; no effect when something in these clusters was verified since. */
  readonly asOf: Slot;
  /** In chain order. */
  readonly survivors: readonly LoggedChange[];
  readonly voided: readonly ChangeName[];
};

export type VerifyCommand = {
  readonly kind: "verify";
  /** In chain order, each with the servers whose passing verdicts were counted. */
  readonly changes: readonly { readonly change: LoggedChange; readonly testers: readonly ServerName[] }[];
};

export type CloseCommand = {
  readonly kind: "close";
  readonly requestId: RequestId;
  readonly home: ObjectClusterNumber;
};

export type ClaimPrimaryCommand = ClaimPrimaryMessage & { readonly server: ServerName };

/** Records the identity of a state replica's journal (docs/internals/protocol.md §10). */
export type IdentifyCommand = {
  readonly kind: "identify";
  readonly server: ServerName;
  readonly identity: string;
};

/** Records that this replica, with this journal, has caught up with all decisions. */
export type AdmitCommand = {
  readonly kind: "admit";
  readonly server: ServerName;
  readonly identity: string;
};

/** Makes the end of its slot a possible horizon, if the newest mark or horizon is still at `after`. */
export type MarkCommand = {
  readonly kind: "mark";
  readonly after: Slot;
  readonly at: number;
};

/** Moves the horizon to the mark of a snapshot that t+1 members hold (docs/internals/protocol.md §11). */
export type HorizonCommand = {
  readonly kind: "horizon";
  readonly snapshot: SnapshotName;
  /** The idempotency window, or -1 if the proposer has seen it pass by the clocks. */
  readonly windowMs: number;
  readonly archives?: true;
  /** The number of erasures that the snapshot reflects. */
  readonly erasures?: number;
};

/** Carries out a plan that t+1 members have computed and the manager has approved (docs/internals/protocol.md §15). */
export type EraseCommand = { readonly kind: "erase"; readonly plan: Uint8Array };

export type MasterCommand =
  | OpenEpochCommand
  | SettleCommand
  | VerifyCommand
  | CloseCommand
  | ClaimPrimaryCommand
  | IdentifyCommand
  | AdmitCommand
  | MarkCommand
  | HorizonCommand
  | EraseCommand;

/** One name for each request of the batch. */
export const namesOf = ({ digest, manifest }: MasterChange): ChangeName[] =>
  manifest.map(({ requestId, attempt }) => ({ digest, requestId, attempt }));

export function toMasterChange(logged: LoggedChange): MasterChange {
  const { digest } = logged;
  if (!("summary" in logged)) {
    const { readOnly, executionServer, home, links } = logged;
    return { digest, readOnly, executionServer, home, links, manifest: legacyManifest(logged), logged };
  }
  const { terms, links, manifest } = readSummary(logged.summary);
  return {
    digest,
    readOnly: terms.readOnly,
    executionServer: terms.executionServer,
    home: terms.home,
    links,
    manifest,
    logged,
  };
}

/** Undefined if a replica's summary is malformed, or is of a read batch, which nobody reports. */
export function openChange(hasher: Hasher, summary: Uint8Array): MasterChange | undefined {
  const opened = openSummary(hasher, summary);
  return opened && !opened.terms.readOnly ? toMasterChange({ digest: opened.digest, summary }) : undefined;
}

export const changeBytes = (change: LoggedChange): number =>
  "summary" in change ? 96 + change.summary.length : 256 + 64 * change.links.length + 192 * change.writes.length;

/** Rough encoded size in bytes; only bounds batches. */
export function commandBytes(command: MasterCommand): number {
  switch (command.kind) {
    case "verify":
      return command.changes.reduce((bytes, { change }) => bytes + changeBytes(change) + 64, 32);
    case "settle":
      return command.survivors.reduce((bytes, change) => bytes + changeBytes(change), 64 + command.voided.length * 96);
    case "openEpoch":
      return 128 + command.clusters.length * 16 + command.members.length * 24 + command.invalid.length * 96;
    case "erase":
      return 64 + command.plan.length;
    case "close":
      return 64;
    case "claimPrimary":
      return 256 + 72 * (command.shortcut?.released?.length ?? 0);
    case "identify":
    case "admit":
    case "mark":
    case "horizon":
      return 256;
  }
}
