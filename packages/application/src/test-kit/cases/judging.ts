/**
 * Judges honest and forged records with all built-in checks, and describes the effect that a forgery would have had.
 */
import { splitMismatch } from "@redoubt/shared";
import { z } from "zod";
import { serializeSchema } from "../../compiler/schemas/serialize-schema.ts";
import { runAcceptance } from "../../engine/acceptance/run-acceptance.ts";
import { ConfidentialIndex } from "../../engine/privacy/confidential-index.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { AcceptanceOutcome, AcceptanceRecord } from "../../engine/records/record.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { valueIn, type World } from "./jobs.ts";
import type { Harm } from "./types.ts";

export class Judge {
  readonly #application: AcceptanceApplication;
  readonly #withoutSchemas: AcceptanceApplication;
  readonly #confidential: ConfidentialIndex;
  readonly #world: World;
  #overlay: World = new Map();

  constructor(application: AcceptanceApplication, world: World) {
    this.#application = application;
    this.#withoutSchemas = { ...application, contract: withoutSchemas(application.contract) };
    this.#world = world;
    this.#confidential = new ConfidentialIndex(application.contract);
    for (const [object, value] of world) this.#confidential.update(object, value);
  }

  /** Judges the record as a member would whose state is the world plus the overlay. */
  judge(record: AcceptanceRecord, overlay: World): AcceptanceOutcome {
    return this.#judge(this.#application, record, overlay);
  }

  /** The detail of a record's failure, with the expected and the actual value. */
  explain(record: AcceptanceRecord, overlay: World): string {
    const outcome = this.#judge(this.#application, record, overlay, true);
    return outcome.pass ? "it passes when it is judged again" : withValues(outcome.detail);
  }

  breaksSchema({ writes }: AcceptanceRecord): boolean {
    const readers = readersOf(this.#application.contract);
    return writes.some(
      ({ object, after }) => after !== null && readers.object(typeOfObject(object))?.read(after).ok === false,
    );
  }

  /** Like {@link judge}, but `schema-only` for a forgery that a schema rejects and no other check would. */
  judgeForgery(record: AcceptanceRecord, overlay: World, harm: Harm): AcceptanceOutcome | "schema-only" {
    const outcome = this.judge(record, overlay);
    if (!isSchemaFailure(outcome)) return outcome;
    // A derived reply is compared as a whole.
    if (harm === "reply" && operationOf(this.#application.contract, record.operation)?.derived) return outcome;
    const otherwise = this.#judge(this.#withoutSchemas, record, overlay);
    // This check comes after the application's test, and needs the reply's schema to remove fields.
    return otherwise.pass || otherwise.check === "reply-derived" ? "schema-only" : outcome;
  }

  #judge(
    application: AcceptanceApplication,
    record: AcceptanceRecord,
    overlay: World,
    quotesValues = false,
  ): AcceptanceOutcome {
    if (overlay !== this.#overlay) {
      const update = (object: string): void => this.#confidential.update(object, valueIn(this.#world, overlay, object));
      overlay.forEach((value, object) => {
        if (value !== this.#overlay.get(object)) update(object);
      });
      for (const object of this.#overlay.keys()) if (!overlay.has(object)) update(object);
      this.#overlay = overlay;
    }
    // As in a cluster: a derived reply is computed by trusted code.
    const mayLeak = record.writes.length > 0 || !operationOf(application.contract, record.operation)?.derived;
    return runAcceptance(application, record, {
      quotesValues,
      ...(mayLeak && { findConfidential: this.#confidential.find }),
    });
  }
}

function withValues(text: string): string {
  const { detail, mismatch } = splitMismatch(text);
  if (!mismatch) return detail;
  const { object, path, expected, actual } = mismatch;
  return `${detail}; ${path.join(".") || object}: expected ${expected}, actual ${actual}`;
}

const isSchemaFailure = (outcome: AcceptanceOutcome): boolean =>
  !outcome.pass && (outcome.check === "object-schema" || outcome.check === "reply-schema");

/** Accepts any object and any reply. */
function withoutSchemas(contract: ContractJson): ContractJson {
  const { rules: anything } = serializeSchema(z.unknown());
  const objects = Object.entries(contract.objects).map(([type, object]) => [type, { ...object, rules: anything }]);
  const operations = Object.entries(contract.operations).map(([name, operation]) => [
    name,
    { ...operation, rules: { ...operation.rules, output: anything } },
  ]);
  return { ...contract, objects: Object.fromEntries(objects), operations: Object.fromEntries(operations) };
}

/** What differs from the honest record; undefined if nothing does. */
export function harmOf(honest: AcceptanceRecord, forged: AcceptanceRecord): Harm | undefined {
  if (!sameState(honest, forged)) return "state";
  const { reply } = honest;
  if (reply.status !== forged.reply.status || !jsonEqual(reply.body, forged.reply.body)) return "reply";
  return jsonEqual(accessesOf(honest), accessesOf(forged)) ? undefined : "access";
}

/** New values by object, ignoring no-op writes. */
export function stateOf({ writes }: AcceptanceRecord): Record<string, unknown> {
  const changed = writes.filter(({ before, after }) => !jsonEqual(before, after));
  return Object.fromEntries(changed.map(({ object, after }) => [object, after]));
}

const keepsValuesOf = (first: AcceptanceRecord, second: AcceptanceRecord): boolean =>
  first.writes.every(({ object, before, after }) => {
    const other = second.writes.findLast((write) => write.object === object);
    return jsonEqual(after, other ? other.after : before);
  });

const sameState = (first: AcceptanceRecord, second: AcceptanceRecord): boolean =>
  first.writes === second.writes || (keepsValuesOf(first, second) && keepsValuesOf(second, first));

const accessesOf = ({ reads, writes, accesses }: AcceptanceRecord): unknown => [
  reads.map(({ object }) => object).sort(),
  writes.map(({ object }) => object).sort(),
  (accesses ?? []).map(({ object, granted }) => `${object} ${granted}`),
];

/** Both are refusals. If the test accepts the forged one, it is as justified as the honest one. */
export const isOtherRefusal = (honest: AcceptanceRecord, forged: AcceptanceRecord): boolean =>
  honest.reply.status !== 200 && forged.reply.status !== 200 && sameState(honest, forged);
