/** The forensic archive of an isolated server. */
export interface IsolationArchive {
  /** Also the name of its file. */
  archiveId: string;
  server: string;
  component: string;
  node: string;
  isolatedAt: string;
  reason: string;
  /** The user who requested it, or the policy. */
  by: string;
  /** Size and SHA-256 of the file; 0 and empty if there is no file. */
  bytes: number;
  sha256: string;
  /** The size of the captured process memory, before compression. */
  memoryBytes: number;
  /** What was omitted, and why. */
  leftOut: string[];
  /** Why the capture failed; null if it succeeded. */
  failure: string | null;
}
