/** The forensic archive of an isolated server. */
export interface IsolationArchive {
  /** Also the name of its file. */
  archiveId: string;
  server: string;
  component: string;
  node: string;
  isolatedAt: string;
  reason: string;
  /** Who asked for it; the policy, where nobody did. */
  by: string;
  /** Size and SHA-256 of the file; 0 and empty where there is none. */
  bytes: number;
  sha256: string;
  /** Of processes whose memory is in it, before compression. */
  memoryBytes: number;
  /** What is not in it, and why. */
  leftOut: string[];
  /** Why nothing could be kept; null: it was. */
  failure: string | null;
}
