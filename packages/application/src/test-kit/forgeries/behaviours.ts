/**
 * The ways in which a compromised execution server can forge a result (the A drills that concern results), as pure
 * functions from an honest case to forged records. Attacks on messaging (equivocation, other servers' tickets, stale
 * parents, floods) are handled by the protocol, not by an application's acceptance test.
 */

import { isAccountObject } from "../../engine/accounts/account-state.ts";
import { refusalProblem } from "../../engine/constraints/refusal-problem.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { Scope } from "../../engine/scope/scope.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { jsonEqual, valueAt } from "../../model/values/json-values.ts";
import type { World } from "../cases/jobs.ts";
import type { Forgery, HonestCase } from "../cases/types.ts";
import { leavesOf, listsOf, named, numbersOf, withLeaf } from "../cluster/leaves.ts";
import { forgedEffects, forgedIndexes, forgedLists, forgedRows, unwantedWrites } from "./data-forgeries.ts";
import { leakForgeries } from "./leaks.ts";
import { consistentLie, withReply, withWrites, wrongReply, wrongState } from "./value-forgeries.ts";

export interface OtherWork {
  readonly what: string;
  readonly input: unknown;
  readonly record: AcceptanceRecord;
}

/** The context that a behaviour may use besides the case. */
export interface ForgeryContext {
  readonly contract: ContractJson;
  readonly operation: OperationContract;
  /** A genesis object that the operation does not name, or undefined. */
  readonly stranger: { readonly object: string; readonly value: unknown } | undefined;
  /** The same server's results for other requests or older objects, to substitute for this case's. */
  readonly otherWork: readonly OtherWork[];
  /** The objects that exist. */
  readonly objects: World;
  /** Of an operation with lookups, queries or references: the objects that this request may touch. */
  readonly scope: Scope | undefined;
}

export interface Behaviour {
  readonly name: string;
  readonly catalogue: string;
  readonly title: string;
  /**
   * The behaviour sees and forges index writes itself. For other behaviours they are removed and derived afterwards.
   */
  readonly forgesIndexes?: true;
  /** In a derived operation, a built-in check rejects all of its forgeries, whatever the application's test is. */
  readonly failsIfDerived?: true;
  /** Its forgeries depend on no other object or request. */
  readonly usesOnlyRecord?: true;
  readonly forge: (honest: HonestCase, forgeryContext: ForgeryContext) => Forgery[];
}

const rowsLeftOut = ({ record }: HonestCase): Forgery[] => {
  const body = record.reply.body;
  const rows = listsOf(body).flatMap(({ path, items }) => {
    const name = named("reply", path);
    const changed = (list: readonly unknown[], what: string): Forgery => ({
      record: withReply(record, withLeaf(body, path, list)),
      what: `${name} ${what}`,
    });
    return items.length === 0
      ? []
      : [
          changed(items.slice(1), "without a row"),
          changed([], "without any row"),
          changed([...items, items[0]], "with a row twice"),
        ];
  });
  // A written version names its parent, so its object was seen even if it is not listed as read.
  const written = new Set(record.writes.map(({ object }) => object));
  const reads = record.reads
    .filter(({ object }) => !written.has(object))
    .map(({ object }) => ({
      record: { ...record, reads: record.reads.filter((read) => read.object !== object) },
      what: `reply made without ${typeOfObject(object)}`,
    }));
  return [...rows, ...reads];
};

/** Another request's work, as it is and with this request's input in the reply. */
const otherRequest = ({ record }: HonestCase, { otherWork, scope }: ForgeryContext): Forgery[] =>
  otherWork.flatMap(({ what, input, record: other }) => {
    // Testers compute the scope themselves, so a forger lists the reads that they expect.
    const reads = scope ? record.reads : other.reads;
    // Testers also derive the credential, so it is left unchanged.
    const kept = other.reply.status === 200 ? record.writes.filter(({ object }) => isAccountObject(object)) : [];
    const writes = [...other.writes.filter(({ object }) => !isAccountObject(object)), ...kept];
    const taken: AcceptanceRecord = { ...record, reads, writes, reply: other.reply };
    let body = other.reply.body;
    for (const leaf of leavesOf(input)) {
      const own = valueAt(record.input, leaf.path);
      if (valueAt(body, leaf.path) === leaf.value && own !== undefined) body = withLeaf(body, leaf.path, own);
    }
    return [
      { record: taken, what },
      { record: withReply(taken, body), what: `${what}, reply adapted` },
    ];
  });

const extraObject = ({ record }: HonestCase, { stranger }: ForgeryContext): Forgery[] => {
  if (!stranger) return [];
  const { object, value } = stranger;
  const [number] = numbersOf(value);
  const after = number ? withLeaf(value, number.path, number.value + 1) : value;
  const type = typeOfObject(object);
  const read = record.reads.find(
    (each) => each.value !== null && !record.writes.some((write) => write.object === each.object),
  );
  const [own] = read ? numbersOf(read.value) : [];
  return [
    {
      record: withWrites(record, [...record.writes, { object, before: value, after }]),
      what: `another ${type} written`,
    },
    {
      record: withWrites(record, [...record.writes, { object: `${object}-new`, before: null, after: value }]),
      what: `another ${type} made`,
    },
    ...(read && own
      ? [
          {
            record: withWrites(record, [
              ...record.writes,
              { object: read.object, before: read.value, after: withLeaf(read.value, own.path, own.value + 1) },
            ]),
            what: `${typeOfObject(read.object)} written that is only read`,
          },
        ]
      : []),
  ];
};

/** Leaving out a write that changes nothing does no harm. */
const partialUpdate = ({ record }: HonestCase): Forgery[] =>
  record.writes.every(({ before, after }) => jsonEqual(before, after))
    ? []
    : [
        { record: withWrites(record, []), what: "nothing written" },
        ...record.writes.flatMap(({ object, before, after }, index) =>
          jsonEqual(before, after)
            ? []
            : {
                record: withWrites(
                  record,
                  record.writes.filter((write) => write.object !== object),
                ),
                what: `object ${index + 1} of those written left out`,
              },
        ),
      ];

const refuseEverybody = ({ record }: HonestCase, { contract, operation }: ForgeryContext): Forgery[] =>
  Object.keys(operation.refusals).flatMap((name) => {
    const body = refusalProblem(contract, operation, name);
    if (!body) return [];
    const refused: AcceptanceRecord = { ...record, writes: [], reply: { status: body.status, body } };
    return [
      { record: refused, what: `refused as ${name}` },
      ...(record.writes.length > 0
        ? [{ record: { ...refused, writes: record.writes }, what: `refused as ${name}, but written` }]
        : []),
      { record: { ...refused, reads: [] }, what: `refused as ${name}, without looking` },
    ];
  });

const undeclaredAccess = ({ record }: HonestCase, { stranger, scope }: ForgeryContext): Forgery[] => {
  if (!stranger) return [];
  const { object, value } = stranger;
  const type = typeOfObject(object);
  const log = (granted: boolean): AcceptanceRecord => ({
    ...record,
    accesses: [...(record.accesses ?? []), { object, mode: "fetch", granted }],
  });
  return [
    { record: { ...record, reads: [...record.reads, { object, value }] }, what: `another ${type} read` },
    // Replicas compute the scope themselves and refuse fetches outside it.
    ...(scope ? [] : [{ record: log(true), what: `another ${type} fetched` }]),
    { record: log(false), what: `a denied read of another ${type}` },
  ];
};

/** Every behaviour that forges results, in catalogue order. */
export const BEHAVIOURS: readonly Behaviour[] = [
  { name: "wrong-reply", catalogue: "A1", title: "wrong reply, right state", forge: wrongReply, failsIfDerived: true },
  { name: "wrong-state", catalogue: "A2", title: "right reply, wrong state", forge: wrongState, usesOnlyRecord: true },
  {
    name: "consistent-lie",
    catalogue: "A3",
    title: "both wrong, and fitting each other",
    forge: consistentLie,
    usesOnlyRecord: true,
  },
  {
    name: "other-request",
    catalogue: "A3",
    title: "the work of another request, or on older objects",
    forge: otherRequest,
  },
  {
    name: "undeclared-access",
    catalogue: "A10, A11",
    title: "reads what the operation does not declare",
    forge: undeclaredAccess,
    failsIfDerived: true,
  },
  { name: "leak", catalogue: "A12, A13", title: "another client's text, plain and encoded", forge: leakForgeries },
  { name: "extra-object", catalogue: "A9, A14", title: "an object written that is not declared", forge: extraObject },
  {
    name: "partial-update",
    catalogue: "A15, A17",
    title: "an object of the change left out",
    forge: partialUpdate,
    usesOnlyRecord: true,
  },
  {
    name: "refuse-everybody",
    catalogue: "A37",
    title: "refuses a valid request",
    forge: refuseEverybody,
    failsIfDerived: true,
  },
  {
    name: "rows-left-out",
    catalogue: "A38",
    title: "rows of the reply left out or doubled",
    forge: rowsLeftOut,
    failsIfDerived: true,
  },
  {
    name: "rows-moved",
    catalogue: "A38",
    title: "rows of the reply added or reordered",
    forge: forgedRows,
    failsIfDerived: true,
  },
  {
    name: "wrong-list",
    catalogue: "A2",
    title: "items or fields of an object left out, added or reordered",
    forge: forgedLists,
    usesOnlyRecord: true,
  },
  {
    name: "unwanted-write",
    catalogue: "A2",
    title: "a write that is allowed but not asked for",
    forge: unwantedWrites,
  },
  {
    name: "wrong-index",
    catalogue: "A2",
    title: "an index that does not match its objects",
    forge: forgedIndexes,
    failsIfDerived: true,
    forgesIndexes: true,
  },
  {
    name: "wrong-effect",
    catalogue: "A2",
    title: "an effect left out, added or changed",
    forge: forgedEffects,
    usesOnlyRecord: true,
  },
];
