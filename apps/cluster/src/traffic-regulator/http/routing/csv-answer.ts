/** Writes a reply that has passed its acceptance test as CSV. Pure. */
import { problemResponse } from "@redoubt/protocol";
import { csvLines } from "../../../adapters/csv-writer.ts";
import type { Answer } from "../../../adapters/http/http-problems.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import type { OwnRoute } from "../../../applications/routes/route-table.ts";

/** Rows times columns of a route's CSV reply; more get 422 `limit-exceeded`. @limit Sizes */
const CSV_CELLS_MAX = 100_000;
/** The header `Redoubt-Next` of a CSV reply; a longer one gets 422 `limit-exceeded`. @limit Sizes */
const NEXT_LENGTH_MAX = 8_192;

const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === "object" && value !== null && Object.hasOwn(value, name) ? Reflect.get(value, name) : undefined;

export function csvAnswer(csv: NonNullable<OwnRoute["csv"]>, answer: Answer): Answer {
  const { columns, filename } = csv;
  const reply = tryOr((): unknown => JSON.parse(answer.bodyText), undefined);
  const rows = (csv.rows === undefined ? reply : fieldOf(reply, csv.rows)) ?? [];
  const cursor = (csv.next === undefined ? undefined : fieldOf(reply, csv.next)) ?? "";
  const next = tryOr(() => encodeURIComponent(String(cursor)), undefined);
  if (reply === undefined || !Array.isArray(rows) || next === undefined) return problemResponse("unreadable-reply");
  if (rows.length * columns.length > CSV_CELLS_MAX)
    return problemResponse("limit-exceeded", { detail: `The reply would have more than ${CSV_CELLS_MAX} cells.` });
  if (next.length > NEXT_LENGTH_MAX)
    return problemResponse("limit-exceeded", { detail: `The cursor would be longer than ${NEXT_LENGTH_MAX} bytes.` });
  const lines = csvLines([columns, ...rows.map((row) => columns.map((column) => fieldOf(row, column)))]);
  const headers = {
    ...answer.headers,
    "content-type": "text/csv; charset=utf-8",
    ...(filename !== undefined && { "content-disposition": `attachment; filename="${filename}"` }),
    ...(next !== "" && { "redoubt-next": next }),
  };
  return { status: answer.status, headers, bodyText: csv.bom ? `\ufeff${lines}` : lines };
}
