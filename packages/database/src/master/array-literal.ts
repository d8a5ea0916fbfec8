/**
 * Postgres array literals: a whole column as one text parameter, cast by the statement (`'{a,b}'::text[]`). Prisma and the
 * driver look at each element of an array and each argument several times; with a hundred rows that is most of a write.
 *
 * `unnest` takes one array per column and flattens nested ones, so a column that is itself an array travels as text in this
 * form and is cast back.
 */

export function textArrayLiteral(values: readonly string[]): string {
  if (values.length > 1 && !needsEscape.test(values.join(""))) return `{"${values.join('","')}"}`;
  return `{${values.map(quoted).join(",")}}`;
}

export function integerArrayLiteral(values: readonly (bigint | number)[]): string {
  return `{${values.join(",")}}`;
}

export function nullableTextArrayLiteral(values: readonly (string | null)[]): string {
  return `{${values.map((value) => (value === null ? "NULL" : quoted(value))).join(",")}}`;
}

export function bytesArrayLiteral(values: readonly (Uint8Array | null)[]): string {
  return `{${values.map((value) => (value === null ? "NULL" : `"\\\\x${hexOf(value)}"`)).join(",")}}`;
}

const quoted = (value: string): string => `"${needsEscape.test(value) ? value.replace(/["\\]/g, "\\$&") : value}"`;

const needsEscape = /["\\]/;

const hexOf = (bytes: Uint8Array): string => bufferOf(bytes).toString("hex");

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
