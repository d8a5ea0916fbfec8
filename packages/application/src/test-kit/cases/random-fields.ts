/** Recognises a result that an honest handler could have given too, had it drawn other random values. */
import { randomFieldsOf } from "../../authoring/marks.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { isReserved } from "../../model/names/names.ts";
import { jsonEqual, ownField } from "../../model/values/json-values.ts";
import { withLeaf } from "../cluster/leaves.ts";
import { Forger, withoutIndexes } from "./forger.ts";
import { valueIn, type World } from "./jobs.ts";
import { harmOf } from "./judging.ts";
import type { HonestCase } from "./types.ts";

/** The two differ only in fields that `randomField` declares, and where the reply and the effects repeat those. */
export function isOtherDraw(
  application: AcceptanceApplication,
  { operation: name, job, record: honest }: HonestCase,
  other: AcceptanceRecord,
  world: World,
): boolean {
  const declared = randomFieldsOf(application.routines.get(name)?.accept);
  const operation = application.contract.operations[name];
  if (!operation || declared.length === 0 || honest.reply.status !== 200) return false;
  const read = (object: string): unknown => valueIn(world, job.overlay, object);
  const view = new Forger(application, operation, honest, read).viewOf(honest);
  const after = ({ writes }: AcceptanceRecord, object: string): unknown =>
    (writes.find((write) => write.object === object) ?? { after: read(object) }).after;
  let expected = withoutIndexes(honest);
  let isRedrawn = false;
  for (const { objects, field } of declared)
    for (const object of objects(view)) {
      const [drawn, instead] = [honest, other].map((record) => ownField(after(record, object), field));
      isRedrawn ||= !jsonEqual(drawn, instead);
      const writes = expected.writes.map((write) => {
        if (write.object === object) return { ...write, after: withLeaf(write.after, [field], instead) };
        return isReserved(write.object) ? { ...write, after: replacing(write.after, drawn, instead) } : write;
      });
      expected = { ...expected, writes, reply: { status: 200, body: replacing(expected.reply.body, drawn, instead) } };
    }
  return isRedrawn && (harmOf(expected, withoutIndexes(other)) ?? "access") === "access";
}

/** Also within strings, such as the text of a mail. */
function replacing(value: unknown, old: unknown, next: unknown): unknown {
  if (jsonEqual(value, old)) return next;
  if (typeof value === "string") return value.replaceAll(String(old), () => String(next));
  if (Array.isArray(value)) return value.map((item) => replacing(item, old, next));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, replacing(field, old, next)]));
}
