/**
 * The query results in a ticket's pin (docs/internals/protocol.md §3). Only replicas have the pages of a local index. They
 * record what each query of a read finds, and whoever else evaluates that read takes the results from the record.
 */
import { LIMITS, utf8 } from "@redoubt/shared";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { LimitExceeded } from "../indexes/object-reader.ts";

/** Gives the result of the query at this position of the access list. Undefined: objects are missing. */
export type QueryResults = <Result>(position: number, run: () => Result | undefined) => Result | undefined;

/** By position. `limit` describes the limit at which the evaluation ended, before the remaining queries. */
export type RecordedResults = Record<number, unknown> & { limit?: string };

export const needsPin = ({ objects }: ContractJson, operation: OperationContract | undefined): boolean =>
  operation?.derived === true &&
  operation.readOnly &&
  operation.access.some(
    ({ object, query, distinct }) =>
      (query ?? distinct) && Object.values(objects[typeOfObject(object)]?.indexes ?? {}).some(({ local }) => local),
  );

/** The operations whose tickets carry a pin. */
export const pinnedReadsOf = (contract: ContractJson): ReadonlySet<string> =>
  new Set(Object.keys(contract.operations).filter((name) => needsPin(contract, operationOf(contract, name))));

export const recording =
  (recorded: RecordedResults): QueryResults =>
  (position, run) => {
    const result = run();
    recorded[position] = result;
    return result;
  };

export function textOfResults(recorded: RecordedResults): string {
  const text = JSON.stringify(recorded);
  if (utf8(text).length <= LIMITS.pinResultsBytesMax) return text;
  return JSON.stringify({ limit: `the results of the queries have more than ${LIMITS.pinResultsBytesMax} bytes` });
}

export const replaying =
  (recorded: RecordedResults): QueryResults =>
  <Result>(position: number) => {
    const result = recorded[position];
    if (result !== undefined) return result as Result;
    throw recorded.limit ? new LimitExceeded(recorded.limit) : new Error("the pin lacks the result of a query");
  };
