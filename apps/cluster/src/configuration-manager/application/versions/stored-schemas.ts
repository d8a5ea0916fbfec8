/** Judges a version against every schema in which objects may be stored, including those of versions that were rolled back. */
import { join } from "node:path";
import {
  carryProblem,
  consentTo,
  type ContractJson,
  declaredFields,
  hasFieldAt,
  isReserved,
  narrowings,
  type ObjectContract,
  storedProblems,
  unknownFields,
} from "@redoubt/application/internal";
import { parseStored, RecentlyUsed } from "@redoubt/shared";
import type { ApplicationCheck } from "./types.ts";
import { type Side, type Trial, tryUpgrades } from "./upgrade-trials.ts";

/** Objects of a type that are searched for a schema which a version would misread. If there are more, it counts as stored. @limit Administration */
const SCHEMA_SEARCH_MAX = 10_000;
const TRIALS_KEPT = 1_000;

/** The current objects of a type. The bytes of a deleted one are null. */
export type StoredObjects = (type: string) => AsyncIterable<readonly [object: string, bytes: string | null]>;

/** An uploaded bundle. */
export interface Source {
  readonly hash: string;
  readonly contract: ContractJson;
}

export type Misreadings = Pick<ApplicationCheck, "problems" | "notes">;

interface Writer extends Side {
  readonly source: Source;
}

interface Finding {
  readonly problem?: string;
  readonly note?: string;
}

export class StoredSchemas {
  readonly #folder: string;
  readonly #objects: StoredObjects;
  readonly #trials = new RecentlyUsed<string, Trial>(TRIALS_KEPT);

  constructor(folder: string, objects: StoredObjects) {
    this.#folder = folder;
    this.#objects = objects;
  }

  /**
   * @param served the active version last
   * @param running other versions that may still write
   */
  async judge(target: Source, served: readonly Source[], running: readonly string[] = []): Promise<Misreadings> {
    const found: Misreadings = { problems: [], notes: [] };
    for (const type of Object.values(target.contract.objects)) {
      const writers = isReserved(type.type) ? [] : this.#writersOf(type.type, served);
      const reader = { type, bundle: join(this.#folder, target.hash) };
      const active = writers.find(({ source }) => source === served.at(-1));
      const about = { where: `object ${type.type}`, field: "version" };
      for (const writer of writers) {
        // The active version was judged against these, and the target is judged against the active version.
        if (writer.type.version < Math.min(type.version, active?.type.version ?? 0)) continue;
        const { problem, note } = await this.#compare(writer, { ...reader, source: target }, writers, active);
        if (note !== undefined) found.notes.push({ ...about, message: note });
        if (problem === undefined) continue;
        const isWriting = writer === active || running.includes(writer.source.hash);
        const evidence = isWriting ? `writes ${type.type}` : await this.#search(writer.type);
        if (evidence === undefined) continue;
        const stored = `Version ${writer.source.contract.version} ${evidence} in schema ${writer.type.version}`;
        const message = `${stored}, which version ${target.contract.version} would misread (${problem}). Deploy a version that keeps that schema and its upgrade, or upgrades from it.`;
        found.problems.push({ ...about, message });
      }
      const message = active && (await this.#leftoverField(target, type, active.type, served, running));
      if (message) found.problems.push({ ...about, field: "schema", message });
      const dropped = active && (await this.#droppedField(target, type, active.type, served));
      if (dropped) found.problems.push(consentTo({ ...about, field: "schema", message: dropped }));
    }
    return found;
  }

  /** Objects keep a field that the active version does not know, and no schema number shows it. */
  async #leftoverField(
    { contract }: Source,
    reader: ObjectContract,
    active: ObjectContract,
    served: readonly Source[],
    running: readonly string[],
  ): Promise<string | undefined> {
    // A new upgrade gets the field, and decides what becomes of it.
    if (reader.version > active.version) return undefined;
    const [known, wanted] = [declaredFields(active.schema), declaredFields(reader.schema)];
    for (const source of served) {
      const type = source.contract.objects[reader.type];
      if (!type?.schema || (reader.version < active.version && type.version !== reader.version)) continue;
      for (const [name, { path, schema, isInArray }] of declaredFields(type.schema)) {
        const own = wanted.get(name);
        const isHarmed = own
          ? !known.has(name) && narrowings(schema, own.schema).length > 0
          : type.version === reader.version && isInArray;
        if (!isHarmed) continue;
        const isWriting = running.includes(source.hash) && own;
        const evidence = isWriting ? `writes ${type.type}` : await this.#search(type, path);
        if (evidence === undefined) continue;
        const harm = own
          ? "would misread. Give the field another name, or add an upgrade"
          : "could lose when it changes that array. Deploy a version that declares the field";
        return `Version ${source.contract.version} ${evidence} with the field ${name}, which version ${contract.version} ${harm}.`;
      }
    }
    return undefined;
  }

  /** An upgrade drops what its schema does not declare, and its author may not know of a field that was rolled back. */
  async #droppedField(
    { contract }: Source,
    reader: ObjectContract,
    active: ObjectContract,
    served: readonly Source[],
  ): Promise<string | undefined> {
    for (const source of reader.version > active.version ? served : []) {
      const type = source.contract.objects[reader.type];
      if (!type || type.version < active.version || type.version >= reader.version || isReserved(type.type)) continue;
      const unknown = unknownFields(reader, type);
      for (const name of unknownFields(active, type).filter((each) => unknown.includes(each))) {
        const evidence = await this.#search(type, declaredFields(type.schema).get(name)?.path);
        if (evidence !== undefined)
          return `Version ${source.contract.version} ${evidence} with the field ${name}, which the upgrade of version ${contract.version} would drop. Declare the field to keep it.`;
      }
    }
    return undefined;
  }

  /** The types of which `before` must not rewrite what `after` has stored: it would fail, lose a field, or they would be converted twice. */
  async converted(before: Source, after: Source): Promise<string[]> {
    const types: string[] = [];
    for (const type of Object.keys(after.contract.objects)) {
      const [older, newer] = isReserved(type) ? [] : this.#writersOf(type, [before, after]);
      const [old, next] = isReserved(type) ? [] : [before, after].map(({ contract }) => contract.objects[type]);
      if (!old || !next || old.version > next.version) continue;
      const unknown = unknownFields(old, next);
      const trial = older && newer?.source === after ? await this.#try(older, newer, older) : undefined;
      const isChanged = (unknown.length > 0 ? trial?.changed : trial?.converted)?.length;
      const isInArray = unknown.some((name) => declaredFields(next.schema).get(name)?.isInArray);
      if (isChanged || isInArray || carryProblem(old, next)) types.push(type);
    }
    return types;
  }

  /** For each schema number, the version that used it last, which was judged against the earlier ones. Ascending. */
  #writersOf(name: string, served: readonly Source[]): Writer[] {
    const writers = new Map<number, Writer>();
    for (const source of served)
      for (const type of Object.values(source.contract.objects))
        if (type.type === name) writers.set(type.version, { source, type, bundle: join(this.#folder, source.hash) });
    return [...writers.values()].sort((one, other) => one.type.version - other.type.version);
  }

  async #compare(writer: Writer, reader: Writer, all: readonly Writer[], active: Writer | undefined): Promise<Finding> {
    const [problem] = storedProblems(writer.type, reader.type);
    if (problem !== undefined) return { problem };
    const { version } = writer.type;
    const upgrade = `upgrade of version ${writer.source.contract.version}`;
    const isOlder = reader.type.version < version;
    const base = isOlder ? reader : all.findLast(({ type }) => type.version < version);
    if (!base) return {};
    const trial = await this.#try(base, writer, reader);
    const [changed, converted] = [trial.changed.join(", "), trial.converted.join(", ")];
    if (isOlder) {
      if (converted) return { problem: `the upgrade converts ${converted}, and a rollback does not convert it back` };
      const unkept = carryProblem(reader.type, writer.type);
      if (unkept) return { problem: unkept };
      const [added] = unknownFields(reader.type, writer.type);
      if (changed && added)
        return {
          problem: `objects stay in that schema to keep ${added}, so the upgrade would not correct the ${changed} that it writes`,
        };
      return changed ? { note: `The ${upgrade} changes ${changed}, and a rollback does not undo that.` } : {};
    }
    if (reader.type.version > version && trial.misshapen.length > 0)
      return { problem: `its upgrades expect another schema ${version}, and get ${trial.misshapen.join(", ")} wrong` };
    if (!changed) return {};
    // A wrong upgrade must be correctable for the objects that it has not reached.
    if (writer === active)
      return { note: `The ${upgrade} gives ${changed} other values, which the objects that it has stored will keep.` };
    return { problem: `their upgrades give ${changed} different values` };
  }

  async #try(base: Side, writer: Side, reader: Side): Promise<Trial> {
    const key = [base.type.type, base.bundle, writer.bundle, reader.bundle].join();
    const trial = this.#trials.get(key) ?? (await tryUpgrades(base.type, writer, reader));
    this.#trials.set(key, trial, 1);
    this.#trials.trim();
    return trial;
  }

  /** Undefined if no object is stored in this schema, with a field at this path. */
  async #search({ type, version }: ObjectContract, path: readonly string[] = []): Promise<string | undefined> {
    let searched = 0;
    for await (const [object, bytes] of this.#objects(type)) {
      if (++searched > SCHEMA_SEARCH_MAX) return `may have stored ${type} objects`;
      const stored = bytes === null ? undefined : parseStored(bytes);
      if (stored?.schemaVersion === version && hasFieldAt(JSON.parse(stored.text), path)) return `has stored ${object}`;
    }
    return undefined;
  }
}
