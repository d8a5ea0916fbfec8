/** A column that gives a field: how its cells are read, and how they are written to the file of rejected rows. Pure. */
import { escapeCell, NULL_CELL, numberCell, protectCell } from "@redoubt/shared";
import { cellReader, type Field, isFreeText } from "./cells.ts";
import { type Cell, decimalOf, isAmbiguousNumber, type Notation, RowProblem } from "./notation.ts";

/** A cell that was not understood stays as it is, unless a spreadsheet would run it. */
export const unreadCell = (cell: Cell): Cell =>
  /^['\\]|^[-+\d.,\s]*$/.test(cell.text) ? cell : { ...cell, text: escapeCell(cell.text) };

export class Column {
  readonly field: Field;
  readonly notation: Notation;
  readonly isText: boolean;
  /** Whether it is a protected column in the file of rejected rows. */
  readonly needsProtection: boolean;
  readonly #read: (cell: Cell) => unknown;

  /** `isFragile`: it has text that would not survive a spreadsheet, or an import without the same options. */
  constructor(field: Field, notation: Notation, isFragile: boolean) {
    this.field = field;
    this.notation = notation;
    this.isText = isFreeText(field.schema);
    this.needsProtection = notation.isProtected === true || isFragile;
    this.#read = cellReader(field, notation);
  }

  read(cell: Cell): unknown {
    try {
      return this.#read(cell);
    } catch (error) {
      if (!(error instanceof RowProblem)) throw error;
      const shown = this.field.schema.writeOnly === true ? "the value" : JSON.stringify(cell.text.slice(0, 40));
      throw new RowProblem(`${this.field.name}: ${shown} ${error.message}`);
    }
  }

  /** The cell in a form that has the same value without the other rows and the options that settled its notation. */
  rewrite(cell: Cell): Cell {
    let value: unknown;
    try {
      value = this.#read(cell);
    } catch (error) {
      if (error instanceof RowProblem) return unreadCell(cell);
      throw error;
    }
    if (value === undefined || value === null)
      return { text: value === null && cell.text.trim() !== "" ? NULL_CELL : "", isQuoted: false };
    if (typeof value === "string") return { ...cell, text: (this.needsProtection ? protectCell : escapeCell)(value) };
    if (typeof value === "object") return { ...cell, text: JSON.stringify(value) };
    if (typeof value !== "number" || !(isAmbiguousNumber(cell.text) || cell.text.includes("E"))) return cell;
    return { ...cell, text: numberCell(value, this.notation.decimal ?? decimalOf(cell.text) ?? "point") };
  }
}
