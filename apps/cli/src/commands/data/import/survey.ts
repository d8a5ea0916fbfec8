/** A first pass over a CSV file, which finds what single cells leave open: each column's notation, and a last row of totals. Pure. */
import { alternativesOf, typesOf } from "@redoubt/application/internal";
import { unprotectCell } from "@redoubt/shared";
import { allowsEmptyText, type Field, isFreeText } from "./cells.ts";
import { type Cell, currencyOf, dateOrderOf, decimalOf, type Notation, numberOf, RowProblem } from "./notation.ts";

const TOTAL_LABEL = /^(grand )?(totals?|sum|summe|gesamt|somme|suma|totale|totaal):?$/i;
/** Text from which a spreadsheet drops zeros or digits. */
const DIGITS = /^(0\d+|\d{12,}|\d+\.\d*0)$/;
/** A spreadsheet shows its cells and their sum rounded. */
const TOTAL_TOLERANCE = 1e-3;

/** The value, if the cells show exactly one. */
const only = <Value>(seen: ReadonlySet<Value | undefined>): Value | undefined => {
  const [value, another] = [...seen].filter((each) => each !== undefined);
  return another === undefined ? value : undefined;
};

export class ColumnSurvey {
  readonly field: Field;
  readonly isNumeric: boolean;
  /** It has text that would not survive a spreadsheet, or an import without the same options. */
  isFragile = false;
  hasEmptyCell = false;
  hasEmptyText = false;
  readonly #isText: boolean;
  /** Redoubt writes none, so they show that the file's editor uses a decimal point. */
  #hasThousandsCommas = false;
  readonly #isDate: boolean;
  readonly #given: Notation;
  readonly #decimals = new Set<Notation["decimal"]>();
  readonly #dateOrders = new Set<Notation["dateOrder"]>();
  readonly #currencies = new Set<string | undefined>();
  /** For each reading, because the notation is known only at the end. */
  readonly #sums = { point: 0, comma: 0 };

  constructor(field: Field, given: Notation) {
    const { schema } = field;
    this.field = field;
    this.#isText = isFreeText(schema) || allowsEmptyText(schema);
    const types = typesOf(schema);
    this.isNumeric = (types.has("number") || types.has("integer")) && !types.has("string");
    this.#isDate = alternativesOf(schema).some(({ format }) => format === "date" || format === "date-time");
    this.#given = given;
  }

  see({ text, isQuoted }: Cell): void {
    const cell = this.#given.isProtected ? unprotectCell(text.trim()) : text.trim();
    this.hasEmptyCell ||= text === "" && !isQuoted;
    this.hasEmptyText ||= text === "" && isQuoted;
    this.isFragile ||= this.#given.text === "exact" && (this.#isText || text !== text.normalize());
    if (this.#isText)
      this.isFragile ||=
        this.#given.null !== undefined || DIGITS.test(cell) || (isQuoted && (text === "" || text !== cell));
    if (this.#isDate) this.#dateOrders.add(dateOrderOf(cell));
    if (!this.isNumeric || cell === "") return;
    const shown = decimalOf(cell);
    this.#decimals.add(shown);
    this.#hasThousandsCommas ||= shown === "point" && cell.includes(",");
    this.#currencies.add(currencyOf(cell));
    for (const decimal of ["point", "comma"] as const) this.#sums[decimal] += this.#valueOf(cell, decimal);
  }

  /** What the user gave wins. */
  get notation(): Notation {
    const { decimal = only(this.#decimals), dateOrder = only(this.#dateOrders) } = this.#given;
    const { isOwn = false, isExport = false, isPointUsual = false } = this.#given;
    const mayBeMixed = this.#given.decimal
      ? isExport && isPointUsual && decimal === "comma"
      : isOwn && !this.#hasThousandsCommas;
    return { ...this.#given, decimal, dateOrder, mayBeMixed, currency: only(this.#currencies) };
  }

  /** Whether the last cell that was seen is the sum of those before it. */
  endsInTotal(last: string): boolean {
    const { decimal = "point" } = this.notation;
    const total = this.#valueOf(last, decimal);
    return total !== 0 && Math.abs(this.#sums[decimal] - 2 * total) <= TOTAL_TOLERANCE * Math.abs(total);
  }

  #valueOf(cell: string, decimal: "point" | "comma"): number {
    try {
      return numberOf(cell, false, { ...this.#given, decimal, currency: currencyOf(cell) });
    } catch (error) {
      if (error instanceof RowProblem) return 0;
      throw error;
    }
  }
}

/** It has a label such as "Total" and otherwise only numbers, of which one is the sum of its column. */
export function isTotalRow(last: readonly string[], surveys: ReadonlyMap<number, ColumnSurvey>): boolean {
  const filled = [...last.entries()].filter(([, cell]) => cell !== "");
  const numbers = filled.filter(([, cell]) => !TOTAL_LABEL.test(cell));
  return (
    numbers.length === filled.length - 1 &&
    numbers.every(([at]) => surveys.get(at)?.isNumeric !== false) &&
    numbers.some(([at, cell]) => surveys.get(at)?.endsInTotal(cell))
  );
}
