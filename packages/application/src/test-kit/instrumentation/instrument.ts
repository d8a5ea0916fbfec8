/** Adds calls of the probes to a source file: one on entering each function, and one in each iteration of a loop. */
import type { Node } from "typescript/ast";
import * as is from "typescript/ast/is";
import { PROBES } from "./probes.ts";

/** Replaces the range between two offsets. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly by: string;
}

/** The body of a function. */
interface Unit {
  readonly name: string;
  readonly start: number;
  readonly end: number;
  readonly isBlock: boolean;
}

const insertion = (at: number, by: string): Edit => ({ start: at, end: at, by });

export class InstrumentedFile {
  readonly #text: string;
  /** Function bodies, outer ones first. */
  readonly #units: Unit[] = [];
  readonly #entries: Edit[] = [];
  readonly #loops: Edit[] = [];

  constructor(file: string, text: string, tree: Node) {
    this.#text = text;
    const visit = (node: Node): void => {
      const body = is.isFunctionLikeDeclaration(node) ? (node as { readonly body?: Node }).body : undefined;
      if (body) this.#addUnit(file, body);
      if (is.isForStatement(node) || is.isWhileStatement(node) || is.isDoStatement(node))
        this.#loops.push(insertion(node.statement.getStart(), ` if (${PROBES}.iterate()); else `));
      node.forEachChild(visit);
    };
    visit(tree);
  }

  #addUnit(file: string, body: Node): void {
    const [start, end] = [body.getStart(), body.end];
    const name = `${file}:${start}`;
    const call = `${PROBES}.enter(${JSON.stringify(name)})`;
    this.#units.push({ name, start, end, isBlock: is.isBlock(body) });
    if (is.isBlock(body)) this.#entries.push(insertion(start + 1, `${call};`));
    else this.#entries.push(insertion(start, `(${call}, `), insertion(end, ")"));
  }

  /** The file with all probes. */
  probed(): string {
    return this.#with([...this.#entries, ...this.#loops]);
  }

  /**
   * The file with several mutants, each in its own copy of its function's body, so that they need only one build. Their
   * positions in the list switch them on.
   * @param edits a single one, or any number in one function
   */
  mutated(edits: readonly [Edit, ...Edit[]]): string {
    const unit = this.unitOf(edits[0]);
    if (!unit || edits.length === 1) return this.#edited(edits[0]);
    const { start, end, isBlock } = unit;
    const choices = edits.map((edit, position) => {
      const inside = this.#loopsBeside(edit).filter((loop) => start < loop.start && loop.start < end);
      const text = this.#with([...inside, edit]);
      const body = text.slice(start, end + text.length - this.#text.length);
      const isOn = `${PROBES}.mutant === ${position}`;
      return isBlock ? `if (${isOn}) ${body}` : `${isOn} ? (${body}) :`;
    });
    return this.#edited({ start, end, by: isBlock ? `{ ${choices.join(" ")} }` : `(${choices.join(" ")} null)` });
  }

  /** The innermost function around an edit; undefined at the top level. */
  unitOf(edit: Edit): Unit | undefined {
    return this.#units.findLast(({ start, end }) => start <= edit.start && edit.end <= end);
  }

  #edited(edit: Edit): string {
    return this.#with([...this.#loopsBeside(edit), edit]);
  }

  #loopsBeside(edit: Edit): Edit[] {
    return this.#loops.filter(({ start }) => start <= edit.start || start >= edit.end);
  }

  #with(edits: readonly Edit[]): string {
    return edits
      .toSorted((first, second) => first.start - second.start)
      .reduceRight((text, { start, end, by }) => text.slice(0, start) + by + text.slice(end), this.#text);
  }
}
