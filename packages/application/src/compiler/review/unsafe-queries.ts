/** Finds the queries that can write more rows than their caller meant, or answer with a part as if it were the whole. */
import { LIMITS } from "@redoubt/shared";
import { isPaged } from "../../engine/indexes/query.ts";
import { type Path, pathsIn, pathsOf, planOf, type Step } from "../../engine/scope/plan.ts";
import type { AccessTemplate, ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { isReserved } from "../../model/names/names.ts";
import { fieldAt } from "../../model/schemas/schema-path.ts";

type Types = Pick<ContractJson, "objects">;

const textOf = (path: Path): string => `{${path.map(({ name }) => name).join(".")}}`;

const sourceOf = (steps: readonly Step[], [root]: Path): Step | undefined =>
  steps.find(({ entry }) => entry.as === root?.name);

const stepsOf = (contract: Types, operation: OperationContract): readonly Step[] =>
  operation.scoped && !isReserved(operation.name) ? planOf(contract, operation).steps : [];

/** The entries that write, and those whose results lead to what is written. */
function leadingToWrites(steps: readonly Step[]): Step[] {
  const found = new Set(steps.filter(({ entry }) => entry.mode !== "read"));
  for (const step of found) for (const path of pathsOf(step)) found.add(sourceOf(steps, path) ?? step);
  return steps.filter((step) => found.has(step));
}

/** The optional inputs without which a path has no value; `not {field}` for one that must be absent. */
function needsOf(operation: OperationContract, steps: readonly Step[], path: Path): string[] {
  const source = sourceOf(steps, path);
  if (!source) {
    const field = fieldAt(operation.input, path);
    return field.ok && field.value.isOptional ? [textOf(path)] : [];
  }
  // A query has a result even without its filters.
  const selectors = source.entry.query ? [] : pathsOf(source);
  return [...conditionsOf(source), ...selectors.flatMap((each) => needsOf(operation, steps, each))];
}

const conditionsOf = ({ expressions: { when, unless } }: Step): string[] => [
  ...pathsIn(when).map(textOf),
  ...pathsIn(unless).map((path) => `not ${textOf(path)}`),
];

function droppedFilter(operation: OperationContract, steps: readonly Step[], step: Step): string | undefined {
  const needs = pathsOf(step).flatMap((path) => needsOf(operation, steps, path));
  const need = needs.find((each) => !conditionsOf(step).includes(each));
  if (need === undefined) return undefined;
  const [field, isAbsence] = [need.replace("not ", ""), need.startsWith("not ")];
  const effect = `the query drops a filter, and the operation changes or deletes other ${step.type.type} objects too`;
  return isAbsence
    ? `with the input ${field}, ${effect}. Add unless: "${field}" to the entry`
    : `without the optional input ${field}, ${effect}. Make that input required, or add when: "${field}" to the entry. If leaving it out is meant to choose more objects, add a second entry without this filter and with unless: "${field}"`;
}

function cutResult({ query, distinct }: AccessTemplate): string | undefined {
  if (distinct && !(distinct.whole || distinct.truncate || distinct.after))
    return `distinct leaves out the values beyond the first ${distinct.limit}. Remove limit to get all or an error, add after: "{cursor}" to get pages, or add truncate: true if the first are enough`;
  if (query && !isPaged(query) && !query.whole)
    return `the query leaves out the rows beyond the first ${LIMITS.queryRowsDefault}. Deploy the source again under a higher version to get all or an error, or add limit: ${LIMITS.queryRowsDefault} if the first are enough`;
  return undefined;
}

export function unsafeQueries(contract: ContractJson): ContractProblem[] {
  return Object.values(contract.operations).flatMap((operation) => {
    const steps = stepsOf(contract, operation);
    const writing = leadingToWrites(steps).filter(({ entry }) => entry.query);
    return steps.flatMap((step, at) =>
      [writing.includes(step) ? droppedFilter(operation, steps, step) : undefined, cutResult(step.entry)].flatMap(
        (message) =>
          message
            ? { where: `operation ${operation.name}`, field: "access", message: `entry ${at + 1}: ${message}` }
            : [],
      ),
    );
  });
}

/**
 * The top-level input fields that choose the rows of a range update. Undefined for an operation that has none, or whose range
 * only follows from the caller or from single objects, such as the comments of one article.
 */
export function rangeFiltersOf(contract: Types, operation: OperationContract): string[] | undefined {
  const steps = stepsOf(contract, operation);
  const writing = leadingToWrites(steps);
  const isReference = (path: Path): boolean =>
    (path[0]?.name === "$user" || sourceOf(steps, path) !== undefined) && needsOf(operation, steps, path).length === 0;
  const isRange = (step: Step): boolean =>
    step.entry.query !== undefined &&
    (conditionsOf(step).length > 0 || pathsOf(step).length === 0 || !pathsOf(step).every(isReference));
  if (!writing.some(isRange)) return undefined;
  const paths = writing.flatMap((step) => [
    ...pathsOf(step),
    ...pathsIn(step.expressions.when, step.expressions.unless),
  ]);
  const names = paths.flatMap((path) => (sourceOf(steps, path) ? [] : (path[0]?.name ?? [])));
  return [...new Set(names)].filter((name) => !name.startsWith("$"));
}
