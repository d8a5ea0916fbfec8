/** Compares two application versions by their contracts, and provides the labels for both pages. Pure. */
import type { ApplicationVersion, OperationStrength } from "../../live/types.ts";

export interface Difference {
  /** Operations that the change removes or adds. */
  lost: string[];
  gained: string[];
  /** Operations whose acceptance checks differ. */
  judgedOtherwise: string[];
  /** Types whose objects have another schema. */
  schemas: { type: string; from: number; to: number }[];
}

type Compared = Pick<ApplicationVersion, "operations" | "objects">;

export function differenceOf(from: Compared, to: Compared): Difference {
  const names = ({ operations }: Compared) => new Set(operations.map(({ operation }) => operation));
  const [before, after] = [names(from), names(to)];
  const judged = new Map(to.operations.map((operation) => [operation.operation, strengthText(operation)]));
  return {
    lost: [...before].filter((name) => !after.has(name)),
    gained: [...after].filter((name) => !before.has(name)),
    judgedOtherwise: from.operations
      .filter((each) => judged.has(each.operation) && judged.get(each.operation) !== strengthText(each))
      .map(({ operation }) => operation),
    schemas: from.objects.flatMap(({ type, schemaVersion }) => {
      const other = to.objects.find((each) => each.type === type);
      return other === undefined || other.schemaVersion === schemaVersion
        ? []
        : [{ type, from: schemaVersion, to: other.schemaVersion }];
    }),
  };
}

/** "2 must, 1 conserves"; empty when it has no checks of its own. */
export function strengthText({ combinators }: Pick<OperationStrength, "combinators">): string {
  return combinators.map(({ kind, count }) => `${count} ${kind}`).join(", ");
}

/** How many of the objects that an operation names in advance it is required to access. */
export function namedObjectsText({
  templates: named,
  completeTemplates: needed,
}: Pick<OperationStrength, "templates" | "completeTemplates">): string {
  if (named === 0) return "";
  if (needed === 0) return "it may leave some out";
  return needed === named ? "it must use them all" : `it must use ${needed} of ${named}`;
}

/** The text to type to confirm a rollback; never a word typed out of habit. */
export const confirmationOf = ({ name, version }: { name: string; version: number }): string => `${name} ${version}`;

/** For a command line. It ends with a space unless it is empty. */
export const acceptFlag = (consents: readonly { accept: string }[]): string =>
  consents.length > 0 ? `--accept ${[...new Set(consents.map(({ accept }) => accept))].join(",")} ` : "";
