/** Exports in progress. Each reads the state as of one cursor, page by page, and holds the retention horizon meanwhile. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type ContractJson, isReserved, type ObjectContract } from "@redoubt/application/internal";
import type { DecimalMark } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { History, HistoryCursor, ValuePages } from "../history/stream-types.ts";
import type { Timeline } from "../history/timeline.ts";
import { type ExportFormat, ExportRows, withMasks } from "./export-rows.ts";
import { TypeReader } from "./type-reader.ts";

/** Exports that may run at the same time, and likewise verifications. @limit Sizes */
export const EXPORTS_MAX = 8;
/** An export whose caller asks for nothing ends after this time. */
const IDLE_MS = 120_000;
/** A page takes no further objects once it has this many characters, or has taken this long. */
const PAGE_CHARACTERS = 512 * 1024;
const PAGE_MS = 1_000;

export interface ExportParts {
  readonly history: Pick<History, "end" | "hold" | "valuesAt"> & { readonly pagesAt: ValuePages };
  readonly timeline: Pick<Timeline, "publish">;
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

interface PageRequest {
  readonly id: string;
  readonly type: string;
  readonly after: string;
}

export interface ExportPage {
  readonly text: string;
  readonly objects: number;
  readonly next: string | null;
}

interface Running {
  readonly cursor: HistoryCursor;
  readonly format: ExportFormat;
  readonly bundle: string;
  /** The fields to mask, by type. */
  readonly sensitive: ReadonlyMap<string, readonly string[]>;
  readonly types: ReadonlyMap<string, { readonly type: ObjectContract; readonly rows: ExportRows }>;
  readonly release: () => void;
  readonly owner: string;
  readonly idle: NodeJS.Timeout;
  /** That of the last page, unless a request is using it. */
  reader?: TypeReader | undefined;
  /** The page that is written while the caller stores the last one. It is undefined if that failed. */
  ahead?: (PageRequest & { readonly page: Promise<ExportPage | undefined> }) | undefined;
}

export class Exports {
  readonly #parts: ExportParts;
  readonly #running = new Map<string, Running>();

  constructor(parts: ExportParts) {
    this.#parts = parts;
  }

  get contract(): ContractJson {
    const { applications } = this.#parts;
    return applications.contractOf(applications.current);
  }

  async start({ types: asked, format, confidential, spreadsheet }: ExportRequest, actor: Actor) {
    const { history, applications, bundles } = this.#parts;
    const cursor = await history.end({ isComplete: true });
    const chosen = chosenTypes(this.contract, asked);
    const omittedOf = ({ type }: ObjectContract): string[] => (confidential ? [] : this.#confidentialFields(type));
    const types = new Map(
      chosen.map((type) => [type.type, { type, rows: new ExportRows(type, omittedOf(type), spreadsheet) }]),
    );
    const bundle = join(bundles, applications.current);
    const sensitive = new Map(chosen.map(({ type }) => [type, confidential ? [] : this.#sensitiveFields(type)]));
    const masked = [...sensitive].flatMap(([type, fields]) => fields.map((field) => `${type}.${field}`));
    if (this.#running.size >= EXPORTS_MAX)
      throw new AdministrationError("conflict", `${EXPORTS_MAX} exports are running; try again later.`);
    const id = randomUUID();
    this.#running.set(id, {
      cursor,
      format,
      bundle,
      sensitive,
      types,
      release: history.hold("An export", cursor),
      owner: actor.name,
      idle: setTimeout(() => this.#close(id), IDLE_MS).unref(),
    });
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
  async page(request: PageRequest, actor: Actor): Promise<ExportPage> {
    const running = this.#use(request.id, actor);
    const { ahead } = running;
    running.ahead = undefined;
    const prepared = await ahead?.page;
    const isPrepared = prepared && ahead?.type === request.type && ahead.after === request.after;
    const page = isPrepared ? prepared : await this.#read(running, request);
    if (page.next !== null) {
      const next = { ...request, after: page.next };
      const read = () => (this.#running.has(request.id) ? this.#read(running, next) : undefined);
      running.ahead ??= {
        ...next,
        page: nextTurn()
          .then(read)
          .catch(() => undefined),
      };
    }
    return page;
  }

  async #read(running: Running, request: PageRequest): Promise<ExportPage> {
    const { id, after } = request;
    const { format, sensitive, types } = running;
    const { type, rows } = types.get(request.type) ?? {};
    if (!type || !rows) throw new AdministrationError("invalid", "type: expected one of this export's types", "type");
    const reader = this.#takeReader(running, type, after);
    const masked = sensitive.get(type.type) ?? [];
    const limit = performance.now() + PAGE_MS;
    let [text, objects] = [after === "" ? rows.header(format) : "", 0];
    try {
      do {
        const values = await reader.next();
        if (masked.length > 0) for (const [object, value] of values) values.set(object, withMasks(value, masked, type));
        text += rows.text(format, values);
        objects += values.size;
      } while (reader.position !== null && text.length < PAGE_CHARACTERS && performance.now() < limit);
    } catch (error) {
      reader.close();
      throw error;
    }
    if (reader.position !== null && this.#running.has(id) && !running.reader) running.reader = reader;
    else reader.close();
    return { text, objects, next: reader.position };
  }

  end(id: string, actor: Actor): void {
    this.#use(id, actor);
    this.#close(id);
  }

  /** A caller that repeats a page, or reads several types in turn, gets a new one. */
  #takeReader(running: Running, type: ObjectContract, after: string): TypeReader {
    const { reader, cursor, bundle } = running;
    running.reader = undefined;
    if (reader?.type === type && reader.position === after) return reader;
    reader?.close();
    return new TypeReader(type, after, this.#parts.history.pagesAt(`${type.type}/`, cursor, after), bundle);
  }

  #use(id: string, actor: Actor): Running {
    const running = this.#running.get(id);
    if (running?.owner !== actor.name)
      throw new AdministrationError(
        "not-found",
        "The export was idle for too long or the manager restarted; start it again.",
      );
    running.idle.refresh();
    return running;
  }

  #close(id: string): void {
    const running = this.#running.get(id);
    clearTimeout(running?.idle);
    running?.reader?.close();
    running?.release();
    this.#running.delete(id);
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
