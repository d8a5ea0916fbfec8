/**
 * Checks erasure (docs/internals/protocol.md §15). The masters decide only plans that the manager approved. No correct replica
 * loses more than the orders ask for, and one that confirms an erasure holds none of its values. What an order asks for
 * is worked out here from the verified changes, not from the plans.
 */
import {
  ByteWriter,
  type ChangeRecord,
  type ErasurePlan,
  isAbsent,
  isErased,
  readErasurePlan,
  type VersionWrite,
  writeVersion,
} from "@redoubt/shared";
import {
  type Checker,
  type ErasedDisk,
  longestOf,
  type Observation,
  verifiedChanges,
  type Violation,
} from "../../observation/observation.ts";

type Numbered = { readonly object: string; readonly number: number };

const isOrdered = (plans: readonly ErasurePlan[], { object, number }: Numbered): boolean =>
  number > 0 &&
  plans.some(({ order }) => order.objects.some((each) => each.object === object && number <= each.through));

const touches = (plans: readonly ErasurePlan[], { reads, writes }: ChangeRecord): boolean =>
  [...reads, ...writes].some((version) => isOrdered(plans, version));

export const checkErasures: Checker = (observation) => {
  const { erasures, hasher, decisions, faultyReplicas, heldSnapshots } = observation;
  const decided = longestOf(decisions).flatMap((slot) =>
    slot.decisions.flatMap((decision) => (decision.kind === "erased" ? [decision.plan] : [])),
  );
  if (!decided.every((plan) => erasures?.approved.has(hasher.sha256(plan))))
    return [{ invariant: "I1", detail: "the masters decided an erasure that the manager had not approved" }];
  if (!erasures) return [];
  const plans = decided.map(readErasurePlan);
  const history = new History(observation, plans);
  const violations: Violation[] = [];
  for (const { object, through } of plans.flatMap(({ order }) => order.objects))
    if (!history.isReplaced({ object, number: through }))
      violations.push({ invariant: "I1", detail: `the newest version of ${object} was ordered to be erased` });
  for (const disk of erasures.disks.filter(({ server }) => !faultyReplicas.has(server))) {
    const { server, confirmed, isFinal } = disk;
    const lost = history.findLost(disk, heldSnapshots?.get(server)?.versions ?? []);
    const kept = history.findKept(disk);
    if (lost) violations.push({ invariant: "I1", detail: `${server} has lost ${lost}, which no order covers` });
    if (kept)
      violations.push({ invariant: "I15", detail: `${server} confirmed erasure ${confirmed}, and holds ${kept}` });
    if (isFinal && confirmed < plans.length)
      violations.push({
        invariant: "liveness",
        detail: `${server} has finished ${confirmed} of ${plans.length} erasures`,
      });
  }
  return violations;
};

class History {
  readonly #plans: readonly ErasurePlan[];
  readonly #verified: ReadonlySet<string>;
  readonly #writes: readonly VersionWrite[];
  readonly #newest = new Map<string, number>();

  constructor(observation: Observation, plans: readonly ErasurePlan[]) {
    const changes = verifiedChanges(observation);
    this.#plans = plans;
    this.#verified = new Set(changes.map(({ digest }) => digest));
    this.#writes = changes.flatMap(({ record }) => record?.writes ?? []);
    for (const { object, number } of this.#writes) this.#newest.set(object, number);
  }

  isReplaced({ object, number }: Numbered): boolean {
    return number < (this.#newest.get(object) ?? 0);
  }

  /** Old versions of built-in objects may go with the ordered ones. */
  findLost({ changes }: ErasedDisk, inSnapshot: readonly VersionWrite[]): string | undefined {
    const records = changes.flatMap(({ digest, record }) => (this.#verified.has(digest) ? [record] : []));
    const mayGo = (write: VersionWrite): boolean =>
      isOrdered(this.#plans, write) || (write.object.startsWith("$") && this.isReplaced(write));
    const write = [...records.flatMap(({ writes }) => writes), ...inSnapshot].find(
      (each) => isErased(each.bytes) && !mayGo(each),
    );
    if (write) return `version ${write.number} of ${write.object}`;
    const looksUp = ({ reads }: ChangeRecord): boolean => reads.some(({ object }) => object.startsWith("$unique/"));
    const record = records.find((each) => isErased(each.reply) && !touches(this.#plans, each) && !looksUp(each));
    return record && `the reply of ${record.ticket.body.requestId}`;
  }

  findKept({ changes, snapshotFiles, confirmed }: ErasedDisk): string | undefined {
    const plans = this.#plans.slice(0, confirmed);
    const isKept = (write: VersionWrite): boolean =>
      isOrdered(plans, write) && !isErased(write.bytes) && !isAbsent(write.bytes);
    for (const { record } of changes) {
      const { operation, requestId } = record.ticket.body;
      const write = record.writes.find(isKept);
      if (write) return `version ${write.number} of ${write.object}`;
      if (operation !== "genesis" && touches(plans, record) && !(isErased(record.reply) && isErased(record.input)))
        return `the input or reply of ${requestId}`;
    }
    const files = snapshotFiles.map(textOf);
    const write = files.length === 0 ? undefined : this.#writes.filter(isKept).find((each) => isInAny(files, each));
    return write && `version ${write.number} of ${write.object} in a snapshot`;
  }
}

const textOf = (bytes: Uint8Array): string => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");

function isInAny(files: readonly string[], write: VersionWrite): boolean {
  const writer = new ByteWriter();
  writeVersion(writer, write);
  const text = textOf(writer.finish());
  return files.some((file) => file.includes(text));
}
