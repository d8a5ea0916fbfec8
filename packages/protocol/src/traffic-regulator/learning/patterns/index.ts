/** The language of learned signatures: evaluation, the index over many of them, and their readable form. */
export {
  callerName,
  depthOf,
  isName,
  isObject,
  lengthOf,
  matchesClause,
  matchesPattern,
  namesCaller,
  type ParsedRequest,
  typeOf,
  valuesAt,
} from "./conditions.ts";
export { describeCondition, describePattern, quotesValue } from "./describe.ts";
export { Intervals, Substrings } from "./lookup-tables.ts";
export { SignatureIndex } from "./signature-index.ts";
export { decode, isWordCharacter, matchesText } from "./text.ts";
