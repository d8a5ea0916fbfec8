/** Presents a range of the journal's payloads as records, which are decoded on demand. */
import type { StateReplicaDurable, Stretch } from "@redoubt/protocol";
import type { JournalStretch } from "../../adapters/journal/index.ts";
import { recordCodec } from "../../runtime/record-codec.ts";

export function toStretch({ first, next, bytes, payloads }: JournalStretch): Stretch {
  const damaged: number[] = [];
  for (let index = 0; index < payloads.length; index++) if (!payloads[index]) damaged.push(first + index);
  const recordAt = (number: number): StateReplicaDurable | undefined => {
    const payload = payloads[number - first];
    return payload && (recordCodec.decode(payload) as StateReplicaDurable);
  };
  return { first, next, bytes, damaged, recordAt };
}
