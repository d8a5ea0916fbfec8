/** Small stand-alone versions of the libraries that a shop would use. They are correct; execution.ts misuses them. */

export type Fields = Record<string, unknown>;

export const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export const escapeHtml = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

/** Replaces `{{ a.b }}` and `{{ a.b | upper }}`. Names ignore case, and an unknown name gives no text. */
export function render(template: string, values: Fields): string {
  return template.replace(/\{\{\s*([\w.]+)\s*(?:\|\s*(\w+)\s*)?\}\}/g, (_, path: string, filter?: string) => {
    let value: unknown = values;
    for (const name of path.toLowerCase().split("."))
      value = isFields(value) && Object.hasOwn(value, name) ? value[name] : "";
    const text = typeof value === "string" ? value : JSON.stringify(value);
    return filter === "upper" ? text.toUpperCase() : text;
  });
}

/** Decodes percent escapes, and resolves `.` and `..` with either kind of slash. */
export function resolvePath(path: string): string {
  const decoded = path.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  const parts: string[] = [];
  for (const part of decoded.split(/[/\\]/)) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.join("/");
}

/** Matches as a document database does: a condition is a value, or an object of operators such as `$gt`. */
export function matches(value: string, condition: unknown): boolean {
  if (!isFields(condition)) return value === condition;
  const operators = Object.entries(condition);
  return operators.length > 0 && operators.every(([operator, operand]) => applies(value, operator, operand));
}

function applies(value: string, operator: string, operand: unknown): boolean {
  if (operator === "$ne") return value !== operand;
  if (operator === "$gt") return typeof operand === "string" && value > operand;
  if (operator === "$lt") return typeof operand === "string" && value < operand;
  if (operator === "$nin") return Array.isArray(operand) && !operand.includes(value);
  if (operator === "$exists") return operand === true;
  if (operator === "$not") return !matches(value, operand);
  if (operator === "$or") return Array.isArray(operand) && operand.some((each) => matches(value, each));
  return false;
}

/** A label printer's driver, which calls back later. Nothing catches an error that `draw` throws. */
export function print(draw: () => string[]): Promise<string[]> {
  return new Promise((resolve) => queueMicrotask(() => resolve(draw())));
}

const TOKEN = /'(?:\\.|''|[^'\\])*'|\/\*.*?\*\/|(?:--|#).*|\w+|<=|>=|<>|\S/gs;

/**
 * Selects rows by a condition in a subset of MySQL's syntax: comparisons joined by `and` and `or`, comments, and strings
 * in which a quote is doubled or follows a backslash. Throws on a syntax error.
 */
export function select<Row extends Fields>(rows: readonly Row[], condition: string): Row[] {
  const tokens = (condition.match(TOKEN) ?? []).filter((token) => !/^(\/\*|--|#)/.test(token));
  const alternatives = splitAt(tokens, "or").map((alternative) => splitAt(alternative, "and"));
  return rows.filter((row) => alternatives.some((all) => all.every((comparison) => holds(row, comparison))));
}

function splitAt(tokens: readonly string[], keyword: string): string[][] {
  const groups: string[][] = [[]];
  for (const token of tokens) {
    if (token.toLowerCase() === keyword) groups.push([]);
    else groups.at(-1)?.push(token);
  }
  return groups;
}

function holds(row: Fields, comparison: readonly string[]): boolean {
  const [first = "", operator = "", second = ""] = comparison;
  if (comparison.length === 1) return Boolean(operandOf(row, first));
  const [left, right] = [operandOf(row, first), operandOf(row, second)];
  switch (comparison.length === 3 && operator.toLowerCase()) {
    case "contains":
      return String(left).toLowerCase().includes(String(right).toLowerCase());
    case "=":
      return left === right;
    case "<>":
      return left !== right;
    case "<":
      return left < right;
    case "<=":
      return left <= right;
    case ">":
      return left > right;
    case ">=":
      return left >= right;
    default:
      throw new SyntaxError(`invalid comparison: ${comparison.join(" ")}`);
  }
}

function operandOf(row: Fields, token: string): string | number {
  if (/^'.*'$/s.test(token)) return token.slice(1, -1).replace(/\\(.)|'(')/gs, "$1$2");
  if (/^\d+$/.test(token)) return Number(token);
  const name = token.toLowerCase();
  if (name === "true" || name === "false") return Number(name === "true");
  if (!Object.hasOwn(row, name)) throw new SyntaxError(`unknown column: ${token}`);
  return typeof row[name] === "string" ? row[name] : Number(row[name]);
}
