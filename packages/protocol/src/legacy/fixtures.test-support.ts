/**
 * What the last version before batches stored for one short history of the toy application: account 1 is created and gets
 * a deposit, both verified; then account 2 is created and receives a transfer. The fixture must never be regenerated.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { ChangeRecord, Digest, RequestId } from "@redoubt/shared";
import type { MasterCommand } from "../state-master/commands.ts";
import type { Applied } from "../state-master/metadata/metadata-state.ts";
import type { StateReplicaDurable } from "../state-replica/types.ts";

type OldAccepted = { readonly kind: "accepted"; readonly record: ChangeRecord; readonly parents: (RequestId | null)[] };

interface Fixture {
  readonly changes: readonly { readonly record: ChangeRecord; readonly digest: Digest }[];
  /** A replica's journal and checkpoint, while the last two changes are pending. */
  readonly journal: readonly (OldAccepted | StateReplicaDurable)[];
  /** The masters' log with each slot's effect. It also has a read, aborted changes, closed requests and splits. */
  readonly slots: readonly { readonly commands: MasterCommand[]; readonly applied: Applied; readonly digest: Digest }[];
  /** The masters' metadata while the last two changes are survivors. */
  readonly metadata: { readonly slot: number; readonly blocks: readonly string[] };
}

const path = join(import.meta.dirname, "fixtures/before-batches.json.gz");
const { changes, journal, slots, metadata } = JSON.parse(gunzipSync(readFileSync(path)).toString()) as Fixture;

const decode = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "base64"));

export const oldFormats = {
  changes,
  journal: journal.map(
    (each): StateReplicaDurable =>
      "record" in each ? { kind: each.kind, batch: [each.record], parents: each.parents } : each,
  ),
  slots,
  metadata: { slot: metadata.slot, blocks: metadata.blocks.map(decode) },
};
