/** What an acceptance test server of the basic configuration receives. */
import type { ChangeRecord, LoggedAccess, Secret, StoredVersion } from "../change.ts";
import type { Digest } from "../ids.ts";
import type { GivenStateMessage } from "./dry-run.ts";
import type { ShadowResultMessage, StreamMessage } from "./state-replica.ts";

/** Member → acceptance test server (basic): the C1 vote. */
export type MemberAnswerMessage = {
  readonly kind: "memberAnswer";
  readonly summary: Uint8Array;
  readonly changeDigest: Digest;
  /** Objects fetched from this member under the ticket, if any. An access counts once t+1 members report it. */
  readonly accesses?: readonly LoggedAccess[];
  /** What this member's leak check has found, if anything. A change is tested once t+1 members have found the same. */
  readonly secrets?: readonly Secret[];
  /** An audit requested by the regulator after release. The test runs regardless of the masters' decision. */
  readonly audit?: boolean;
};
export type RecordMessage = {
  readonly kind: "record";
  readonly digest: Digest;
  /** Null when this member does not hold it. */
  readonly record: ChangeRecord | null;
  /** The versions read and the parents of the writes, as stored here. */
  readonly before: readonly StoredVersion[];
};
export type ToAcceptanceTestServer =
  MemberAnswerMessage | RecordMessage | ShadowResultMessage | GivenStateMessage | StreamMessage;
