/** What a request may change, as far as its input, its sender and the contract show that. Pure. */
import {
  type AccessTemplate,
  type ContractJson,
  evaluateAccess,
  isReserved,
  operationOf,
} from "@redoubt/application/internal";

export interface DeclaredChanges {
  readonly objects: { readonly object: string; readonly mode: "read" | "written" }[];
  /** The rest, in words: objects whose names are not known before it runs, and effects. */
  readonly others: string[];
}

const typeOf = (object: string): string => object.split("/", 1).join();

/** Null if the payload was erased, or does not fit the current version. */
export function declaredChanges(
  contract: ContractJson,
  request: { readonly operation: string; readonly principal: string; readonly now: number; readonly inputText: string },
): DeclaredChanges | null {
  const { principal, now } = request;
  const operation = operationOf(contract, request.operation);
  const input = parsed(request.inputText);
  if (!operation || input === undefined) return null;
  // A name that differs between two tickets contains an ID that Redoubt chooses.
  const [one, other] = ["1", "2"].map((digit) =>
    evaluateAccess(contract, operation.name, input, { principal, now, id: () => digit.repeat(32) }),
  );
  if (!one?.ok || !other?.ok) return null;
  const fixed = new Set(other.value.map(({ object }) => object));
  const own = one.value.filter(({ object }) => !isReserved(object));
  const created = own.filter(({ object, mode }) => !fixed.has(object) && mode !== "read");
  const found = operation.access.filter(
    (entry) => entry.mode !== "read" && !isReserved(entry.object) && dependsOnData(entry, operation.access),
  );
  const others = [
    ...created.map(({ object }) => `a new ${typeOf(object)}`),
    ...found.map(({ object }) => `${typeOf(object)} objects that stored data selects`),
    ...(operation.account && operation.access.some(({ object, mode }) => isReserved(object) && mode !== "read")
      ? ["a user's login"]
      : []),
    ...Object.keys(operation.effects ?? {}).map((name) => `the effect ${name}`),
  ];
  const objects = own
    .filter(({ object }) => fixed.has(object))
    .map(({ object, mode }) => ({ object, mode: mode === "read" ? ("read" as const) : ("written" as const) }));
  return { objects, others: [...new Set(others)] };
}

function dependsOnData({ find, query, object }: AccessTemplate, all: readonly AccessTemplate[]): boolean {
  const roots = [...object.matchAll(/\{([\w-]+)/g)].map(([, root]) => root);
  return find !== undefined || query !== undefined || all.some(({ as }) => as !== undefined && roots.includes(as));
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
