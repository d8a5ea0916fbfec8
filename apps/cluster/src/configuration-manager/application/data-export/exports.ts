/** Exports in progress. Each reads the state as of one cursor, page by page, and holds the retention horizon meanwhile. */
import { join } from "node:path";
import { type ContractJson, isReserved, type ObjectContract } from "@redoubt/application";
import type { DecimalMark } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { History, HistoryCursor } from "../history/stream-types.ts";
import type { Timeline } from "../history/timeline.ts";
import { currentValues } from "../versions/current-values.ts";
import { type ExportFormat, ExportRows, withMasks, withoutVerifiers } from "./export-rows.ts";
import type { ObjectNames } from "./object-names.ts";
import { OpenSnapshots } from "./open-snapshots.ts";

const PAGE_OBJECTS = 256;

export interface ExportParts {
  readonly history: Pick<History, "end" | "hold" | "valuesAt">;
  readonly timeline: Pick<Timeline, "publish">;
  readonly names: ObjectNames;
  readonly applications: {
    readonly current: string;
    readonly contracts: readonly ContractJson[];
    contractOf(hash: string): ContractJson;
  };
  /** The folder of the bundles. */
  readonly bundles: string;
}

export interface ExportRequest {
  readonly types?: readonly string[] | undefined;
  readonly format: ExportFormat;
  readonly confidential: boolean;
  /** Protects the columns of CSV, for a spreadsheet with this decimal mark. */
  readonly spreadsheet?: DecimalMark | undefined;
}

interface Running {
  readonly cursor: HistoryCursor;
  readonly format: ExportFormat;
  readonly bundle: string;
  /** The fields to mask, by type. */
  readonly sensitive: ReadonlyMap<string, readonly string[]>;
  readonly types: ReadonlyMap<string, { readonly type: ObjectContract; readonly rows: ExportRows }>;
  readonly release: () => void;
}

export class Exports {
  readonly #parts: ExportParts;
  readonly #running = new OpenSnapshots<Running>("export");

  constructor(parts: ExportParts) {
    this.#parts = parts;
  }

  get contract(): ContractJson {
    const { applications } = this.#parts;
    return applications.contractOf(applications.current);
  }

  async start({ types: asked, format, confidential, spreadsheet }: ExportRequest, actor: Actor) {
    const { history, applications, bundles } = this.#parts;
    const cursor = await history.end();
    const chosen = chosenTypes(this.contract, asked);
    const omittedOf = ({ type }: ObjectContract): string[] => (confidential ? [] : this.#confidentialFields(type));
    const types = new Map(
      chosen.map((type) => [type.type, { type, rows: new ExportRows(type, omittedOf(type), spreadsheet) }]),
    );
    const bundle = join(bundles, applications.current);
    const sensitive = new Map(chosen.map(({ type }) => [type, confidential ? [] : this.#sensitiveFields(type)]));
    const masked = [...sensitive].flatMap(([type, fields]) => fields.map((field) => `${type}.${field}`));
    const id = this.#running.open(actor, () => ({
      cursor,
      format,
      bundle,
      sensitive,
      types,
      release: history.hold("An export", cursor),
    }));
    const omitted = chosen.flatMap((type) => omittedOf(type).map((field) => `${type.type}.${field}`));
    return {
      id,
      cursor: this.#parts.timeline.publish(cursor),
      types: [...types.keys()],
      omitted,
      ...(masked.length > 0 && { masked }),
      ...(spreadsheet && { spreadsheet }),
    };
  }

  /** A field stays confidential if any deployed version declared it so. It is left out, unless it is masked as sensitive. */
  #confidentialFields(type: string): string[] {
    const declared = this.#parts.applications.contracts.flatMap(({ objects }) => objects[type]?.confidential ?? []);
    const sensitive = this.#sensitiveFields(type);
    return [...new Set(declared.map(({ field }) => field))].filter((field) => !sensitive.includes(field));
  }

  #sensitiveFields(type: string): string[] {
    return [...new Set(this.#parts.applications.contracts.flatMap(({ objects }) => objects[type]?.sensitive ?? []))];
  }

  /** `after` is empty for a type's first page, and then the `next` of the page before. */
  async page(request: { readonly id: string; readonly type: string; readonly after: string }, actor: Actor) {
    const { id, after } = request;
    const { cursor, format, bundle, sensitive, types } = this.#running.use(id, actor);
    const { type, rows } = types.get(request.type) ?? {};
    if (!type || !rows) throw new AdministrationError("invalid", "type: expected one of this export's types", "type");
    const names = await this.#parts.names({ prefix: `${type.type}/`, after, limit: PAGE_OBJECTS }, cursor);
    const found = await this.#parts.history.valuesAt(names, cursor);
    const stored = names.flatMap((object) => {
      const bytes = found.get(object)?.bytes;
      return typeof bytes === "string" ? [[object, withoutVerifiers(bytes)] as const] : [];
    });
    const values = await currentValues(bundle, type, stored);
    for (const [object, value] of values) values.set(object, withMasks(value, sensitive.get(type.type) ?? [], type));
    const text = (after === "" ? rows.header(format) : "") + rows.text(format, values);
    return { text, objects: values.size, next: names.length < PAGE_OBJECTS ? null : (names.at(-1) ?? null) };
  }

  end(id: string, actor: Actor): void {
    this.#running.use(id, actor);
    this.#running.close(id);
  }
}

/** Redoubt's own objects, such as credentials, cannot be chosen. */
export function chosenTypes({ objects }: ContractJson, asked: readonly string[] | undefined): ObjectContract[] {
  const all = Object.values(objects).filter(({ type }) => !isReserved(type));
  const names = all.map(({ type }) => type);
  const unknown = asked?.find((type) => !names.includes(type));
  if (unknown !== undefined)
    throw new AdministrationError("invalid", `types: expected one of ${names.join(", ")}, not ${unknown}`, "types");
  if (all.length === 0) throw new AdministrationError("refused", "The application has no object types.");
  return all.filter(({ type }) => asked?.includes(type) ?? true);
}
