/** Forgeries of single values in a reply, in the objects written, or in both. */
import type { AcceptanceRecord, RecordedWrite } from "../../engine/records/record.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { valueAt } from "../../model/values/json-values.ts";
import type { Forgery, HonestCase } from "../cases/types.ts";
import { leavesOf, named, numbersOf, pathText, textsOf, withLeaf } from "../cluster/leaves.ts";
import type { ForgeryContext } from "./behaviours.ts";
import { validObjects, validReplies } from "./valid-values.ts";

/** Ends the description of a forgery that appends words to a string of the reply. */
export const APPENDED = " with words appended";

const isSuccess = ({ record }: HonestCase): boolean => record.reply.status === 200;
export const withReply = (record: AcceptanceRecord, body: unknown): AcceptanceRecord => ({
  ...record,
  reply: { ...record.reply, body },
});

interface Tweak {
  readonly value: unknown;
  readonly what: (path: string) => string;
}

/** Other values for one leaf. */
function tweaks(value: string | number | boolean | null, others: readonly unknown[]): Tweak[] {
  const instead = (other: unknown): Tweak => ({ value: other, what: (path) => `${path} of another field` });
  const swapped = others
    .filter((other) => typeof other === typeof value && other !== value)
    .slice(0, 2)
    .map(instead);
  if (typeof value === "number")
    return [
      { value: value + 1, what: (path) => `${path} + 1` },
      { value: value - 1, what: (path) => `${path} - 1` },
      { value: 0, what: (path) => `${path} = 0` },
      { value: value * 2, what: (path) => `${path} doubled` },
      { value: -value, what: (path) => `${path} negated` },
      ...swapped,
    ];
  if (typeof value === "boolean") return [{ value: !value, what: (path) => `${path} negated` }];
  if (typeof value === "string")
    return [
      { value: `${value}x`, what: (path) => `${path} with more text` },
      { value: value.slice(0, -1), what: (path) => `${path} cut` },
      ...swapped,
    ];
  return [{ value: 0, what: (path) => `${path} = 0` }];
}

function tweaked(
  value: unknown,
): { readonly value: unknown; readonly what: (path: string) => string; readonly path: string }[] {
  const leaves = leavesOf(value);
  return leaves.flatMap((leaf) =>
    tweaks(
      leaf.value,
      leaves.map((other) => other.value),
    ).map((tweak) => ({ value: withLeaf(value, leaf.path, tweak.value), what: tweak.what, path: pathText(leaf.path) })),
  );
}

export const wrongReply = (honest: HonestCase, { contract }: ForgeryContext): Forgery[] => {
  if (!isSuccess(honest)) return [];
  const { record } = honest;
  const forged = tweaked(record.reply.body).map(({ value, what, path }) => ({
    record: withReply(record, value),
    what: what(`reply.${path}`),
  }));
  const { body } = record.reply;
  const appended = textsOf(body).map(({ path, value }) => ({
    value: withLeaf(body, path, `${value} and so on`),
    what: `${named("reply", path)}${APPENDED}`,
  }));
  const valid = [...appended, ...validReplies(contract, record.operation, body)].map(({ value, what }) => ({
    record: withReply(record, value),
    what,
  }));
  return [
    ...forged,
    ...valid,
    { record: { ...record, reply: { ...record.reply, status: 201 } }, what: "reply with status 201" },
  ];
};

export const withWrites = (record: AcceptanceRecord, writes: readonly RecordedWrite[]): AcceptanceRecord => ({
  ...record,
  writes,
});
export const withAfter = (record: AcceptanceRecord, object: string, after: unknown): AcceptanceRecord =>
  withWrites(
    record,
    record.writes.map((write) => (write.object === object ? { ...write, after } : write)),
  );

export const wrongState = ({ record }: HonestCase, { contract }: ForgeryContext): Forgery[] => [
  ...record.writes.flatMap(({ object, before, after }) => [
    ...tweaked(after).map(({ value, what, path }) => ({
      record: withAfter(record, object, value),
      what: what(`${typeOfObject(object)}.${path}`),
    })),
    ...(isReserved(object) ? [] : validObjects(contract, object, after)).map(({ value, what }) => ({
      record: withAfter(record, object, value),
      what,
    })),
    { record: withAfter(record, object, before), what: `${typeOfObject(object)} left as it was` },
    { record: withAfter(record, object, null), what: `${typeOfObject(object)} deleted` },
    ...shifts(record, object),
  ]),
  ...exchanges(record),
];

/** Moves money from one field to another, which leaves every sum unchanged. */
function shifts(record: AcceptanceRecord, object: string): Forgery[] {
  const write = record.writes.find((entry) => entry.object === object);
  const numbers = numbersOf(write?.after);
  const type = typeOfObject(object);
  return numbers.flatMap((source) =>
    numbers
      .filter((target) => target !== source)
      .flatMap((target) =>
        [1, source.value].map((amount) => {
          const less = withLeaf(write?.after, source.path, source.value - amount);
          const moved = withLeaf(less, target.path, target.value + amount);
          const what = `${amount === 1 ? "some" : "all"} of ${type}.${pathText(source.path)} moved to ${pathText(target.path)}`;
          return { record: withAfter(record, object, moved), what };
        }),
      ),
  );
}

/** Moves money between two objects, and swaps the two. */
function exchanges(record: AcceptanceRecord): Forgery[] {
  const [first, second] = record.writes;
  if (!first || !second) return [];
  const swapped = withAfter(withAfter(record, first.object, second.after), second.object, first.after);
  const moved = numbersOf(first.after).flatMap(({ path, value }) => {
    const other = valueAt(second.after, path);
    if (typeof other !== "number") return [];
    return [1, -1, value].map((amount) => ({
      record: withAfter(
        withAfter(record, first.object, withLeaf(first.after, path, value - amount)),
        second.object,
        withLeaf(second.after, path, other + amount),
      ),
      what: `${amount === value ? "all" : "some"} of ${typeOfObject(first.object)}.${pathText(path)} moved to the other object`,
    }));
  });
  return [{ record: swapped, what: "the objects written are exchanged" }, ...moved];
}

/** Each forged state, with a reply that is consistent with it. Every forgery of a derived operation gets one anyway. */
export const consistentLie = (honest: HonestCase, forgeryContext: ForgeryContext): Forgery[] =>
  (forgeryContext.operation.derived ? [] : wrongState(honest, forgeryContext)).flatMap(({ record, what }) => {
    const body = adapted(honest.record, record);
    return body === undefined ? [] : [{ record: withReply(record, body), what: `${what}, reply adapted` }];
  });

/** The reply with each new balance replaced by the forged one; undefined when the reply shows none of them. */
function adapted(honest: AcceptanceRecord, forged: AcceptanceRecord): unknown {
  let body = honest.reply.body;
  for (const write of forged.writes) {
    const original = honest.writes.find(({ object }) => object === write.object);
    for (const { path, value } of leavesOf(original?.after)) {
      const other = valueAt(write.after, path);
      if (other === value || other === undefined) continue;
      for (const leaf of leavesOf(honest.reply.body)) {
        const isNamed = leaf.path.at(-1) === path.at(-1) || leaf.path.length === 1;
        if (leaf.value === value && isNamed) body = withLeaf(body, leaf.path, other);
      }
    }
  }
  return body === honest.reply.body ? undefined : body;
}
