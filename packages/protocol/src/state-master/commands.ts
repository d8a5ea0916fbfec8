/**
 * The commands on which the state masters agree (docs/PROTOCOL.md §3, §4, §5 and §7). A command records what its
 * proposer saw. Whether it takes effect is decided when it is applied, identically on every master (`metadata.ts`).
 */
import type {
  ChainLink,
  ChangeName,
  ChangeSummary,
  ClusterRange,
  Digest,
  Epoch,
  ObjectClusterNumber,
  ParentReference,
  RequestId,
  ServerName,
  Slot,
  VersionReference,
} from "@redoubt/shared";

/** The part of a change that masters keep permanently: its summary without the reads and the memberships. */
export interface MasterChange {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly replyDigest: Digest;
  readonly readOnly: boolean;
  readonly executionServer: ServerName;
  /** The admission time from the ticket. The exactly-once window runs from here. */
  readonly admittedAt: number;
  readonly home: ObjectClusterNumber;
  readonly links: readonly ChainLink[];
  readonly writes: readonly (VersionReference & { readonly parent: ParentReference })[];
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
  readonly survivors: readonly MasterChange[];
  readonly voided: readonly ChangeName[];
};

export type VerifyCommand = {
  readonly kind: "verify";
  /** In chain order, each with the servers whose passing verdicts were counted. */
  readonly changes: readonly { readonly change: MasterChange; readonly testers: readonly ServerName[] }[];
};

export type CloseCommand = {
  readonly kind: "close";
  readonly requestId: RequestId;
  readonly home: ObjectClusterNumber;
};

export type ClaimPrimaryCommand = {
  readonly kind: "claimPrimary";
  readonly component: "traffic-regulator" | "configuration-manager";
  readonly server: ServerName;
  readonly nonce: string;
  readonly mastersKey: string;
  /** Epoch of another server's lease that this claim replaces; absent if the lease is the claimant's own. */
  readonly replaces?: Epoch;
};

/** Records the identity of a state replica's journal (docs/PROTOCOL.md §10). */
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

export type MasterCommand =
  | OpenEpochCommand
  | SettleCommand
  | VerifyCommand
  | CloseCommand
  | ClaimPrimaryCommand
  | IdentifyCommand
  | AdmitCommand;

export const nameOf = (change: MasterChange): ChangeName => ({
  digest: change.digest,
  requestId: change.requestId,
  attempt: change.attempt,
});

/** `digest` must be the digest of `summary`. */
export function toMasterChange(digest: Digest, summary: ChangeSummary): MasterChange {
  const { ticket, replyDigest, links, writes } = summary;
  return {
    digest,
    requestId: ticket.requestId,
    attempt: ticket.attempt,
    replyDigest,
    readOnly: ticket.readOnly,
    executionServer: ticket.executionServer,
    admittedAt: ticket.now,
    home: ticket.home,
    links,
    writes,
  };
}

const changeBytes = (change: MasterChange): number => {
  let bytes = 256 + change.links.length * 64;
  for (const write of change.writes) bytes += 128 + write.object.length * 2;
  return bytes;
};

/** Rough encoded size in bytes; only bounds batches. */
export function commandBytes(command: MasterCommand): number {
  switch (command.kind) {
    case "verify":
      return command.changes.reduce((bytes, { change }) => bytes + changeBytes(change) + 64, 32);
    case "settle":
      return command.survivors.reduce((bytes, change) => bytes + changeBytes(change), 64 + command.voided.length * 96);
    case "openEpoch":
      return 128 + command.clusters.length * 16 + command.members.length * 24 + command.invalid.length * 96;
    case "close":
      return 64;
    case "claimPrimary":
    case "identify":
    case "admit":
      return 256;
  }
}
