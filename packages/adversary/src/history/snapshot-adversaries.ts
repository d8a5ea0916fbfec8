/** A Byzantine replica that lies about snapshots. The simulator uses it; production code must not import it. */
import { digestText } from "@redoubt/protocol";
import type { ReplicaAdversaryFactory } from "../replica-adversaries.ts";

const COLON = 0x3a;
const isDigit = (byte: number | undefined): boolean => byte !== undefined && byte >= 0x31 && byte <= 0x39;

/** Changes the first number in a JSON value, so that the bytes still decode. Without one it changes the last byte. */
function falsify(bytes: Uint8Array): Uint8Array {
  const colon = bytes.findIndex((byte, at) => byte === COLON && isDigit(bytes[at + 1]));
  const at = colon < 0 ? bytes.length - 1 : colon + 1;
  return bytes.map((byte, index) => (index !== at ? byte : byte === 0x39 ? 0x38 : byte + 1));
}

/** Reports a snapshot that nobody has, and serves false values to replicas that fetch the real one. */
export const falseSnapshots: ReplicaAdversaryFactory = ({ hasher, random }) => ({
  id: "R-snapshots",
  title: "a replica that lies about its snapshot",
  bendMessage(_to, message) {
    if (message.kind === "snapshotTaken" && random() < 0.7) {
      // It claims to be done before any correct member is.
      const early = message.forJoin && ({ forJoin: "done", bytes: 256, manifestBytes: 128 } as const);
      return [{ ...message, ...early, digest: digestText(hasher, "another", message.digest) }];
    }
    if (message.kind === "snapshotBytes" && random() < 0.7) return [{ ...message, bytes: falsify(message.bytes) }];
    return [message];
  },
});
