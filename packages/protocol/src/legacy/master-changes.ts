/** Changes as the masters' logs and checkpoints held them before batches (data formats 1 to 9). */
import type {
  ChainLink,
  Digest,
  ManifestEntry,
  ObjectClusterNumber,
  ParentReference,
  RequestId,
  ServerName,
  VersionReference,
} from "@redoubt/shared";

export interface LegacyMasterChange {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly replyDigest: Digest;
  readonly readOnly: boolean;
  readonly executionServer: ServerName;
  readonly admittedAt: number;
  readonly home: ObjectClusterNumber;
  readonly links: readonly ChainLink[];
  readonly writes: readonly (VersionReference & { readonly parent: ParentReference })[];
}

/** Such a change is a batch of one entry. */
export const legacyManifest = ({
  requestId,
  attempt,
  admittedAt,
  replyDigest,
  writes,
}: LegacyMasterChange): ManifestEntry[] => [{ requestId, attempt, admittedAt, replyDigest, writes }];
