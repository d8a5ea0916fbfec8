/**
 * The zod constructs that a contract may use, and why the others are rejected. A construct is supported if it can be
 * serialised and rebuilt with the same zod class, so that it means the same in every process. Constructs that hold a
 * developer's function or a non-JSON value are rejected at bundling.
 */
import * as core from "zod/v4/core";

/** A zod constructor that builds a schema or check from its definition. */
type Maker = new (definition: never) => core.$ZodType | core.$ZodCheck;

/** By the name that zod gives the class, without its dollar sign. */
export const KEPT: Readonly<Record<string, Maker>> = {
  ZodString: core.$ZodString,
  ZodGUID: core.$ZodGUID,
  ZodUUID: core.$ZodUUID,
  ZodEmail: core.$ZodEmail,
  ZodURL: core.$ZodURL,
  ZodEmoji: core.$ZodEmoji,
  ZodNanoID: core.$ZodNanoID,
  ZodCUID: core.$ZodCUID,
  ZodCUID2: core.$ZodCUID2,
  ZodULID: core.$ZodULID,
  ZodXID: core.$ZodXID,
  ZodKSUID: core.$ZodKSUID,
  ZodISODateTime: core.$ZodISODateTime,
  ZodISODate: core.$ZodISODate,
  ZodISOTime: core.$ZodISOTime,
  ZodISODuration: core.$ZodISODuration,
  ZodIPv4: core.$ZodIPv4,
  ZodIPv6: core.$ZodIPv6,
  ZodMAC: core.$ZodMAC,
  ZodCIDRv4: core.$ZodCIDRv4,
  ZodCIDRv6: core.$ZodCIDRv6,
  ZodBase64: core.$ZodBase64,
  ZodBase64URL: core.$ZodBase64URL,
  ZodE164: core.$ZodE164,
  ZodCreditCard: core.$ZodCreditCard,
  ZodIBAN: core.$ZodIBAN,
  ZodJWT: core.$ZodJWT,
  ZodCustomStringFormat: core.$ZodCustomStringFormat,
  ZodNumber: core.$ZodNumber,
  ZodNumberFormat: core.$ZodNumberFormat,
  ZodBoolean: core.$ZodBoolean,
  ZodNull: core.$ZodNull,
  ZodAny: core.$ZodAny,
  ZodUnknown: core.$ZodUnknown,
  ZodNever: core.$ZodNever,
  ZodArray: core.$ZodArray,
  ZodObject: core.$ZodObjectJIT,
  ZodUnion: core.$ZodUnion,
  ZodXor: core.$ZodXor,
  ZodDiscriminatedUnion: core.$ZodDiscriminatedUnion,
  ZodIntersection: core.$ZodIntersection,
  ZodTuple: core.$ZodTuple,
  ZodRecord: core.$ZodRecord,
  ZodEnum: core.$ZodEnum,
  ZodLiteral: core.$ZodLiteral,
  ZodOptional: core.$ZodOptional,
  ZodExactOptional: core.$ZodExactOptional,
  ZodNonOptional: core.$ZodNonOptional,
  ZodNullable: core.$ZodNullable,
  ZodDefault: core.$ZodDefault,
  ZodPrefault: core.$ZodPrefault,
  ZodReadonly: core.$ZodReadonly,
  ZodLazy: core.$ZodLazy,
  ZodTemplateLiteral: core.$ZodTemplateLiteral,
  ZodCheckLessThan: core.$ZodCheckLessThan,
  ZodCheckGreaterThan: core.$ZodCheckGreaterThan,
  ZodCheckMultipleOf: core.$ZodCheckMultipleOf,
  ZodCheckNumberFormat: core.$ZodCheckNumberFormat,
  ZodCheckMaxLength: core.$ZodCheckMaxLength,
  ZodCheckMinLength: core.$ZodCheckMinLength,
  ZodCheckLengthEquals: core.$ZodCheckLengthEquals,
  ZodCheckStringFormat: core.$ZodCheckStringFormat,
  ZodCheckRegex: core.$ZodCheckRegex,
  ZodCheckLowerCase: core.$ZodCheckLowerCase,
  ZodCheckUpperCase: core.$ZodCheckUpperCase,
  ZodCheckIncludes: core.$ZodCheckIncludes,
  ZodCheckStartsWith: core.$ZodCheckStartsWith,
  ZodCheckEndsWith: core.$ZodCheckEndsWith,
  ZodCheckOverwrite: core.$ZodCheckOverwrite,
};

export type TextChange = (text: never) => unknown;

/** zod's built-in string transforms, which can be serialised by name because they contain no developer code. */
export const TEXT_CHANGES: ReadonlyMap<string, TextChange> = new Map(
  Object.entries({
    trim: core._trim(),
    toLowerCase: core._toLowerCase(),
    toUpperCase: core._toUpperCase(),
    slugify: core._slugify(),
    "normalize NFC": core._normalize("NFC"),
    "normalize NFD": core._normalize("NFD"),
    "normalize NFKC": core._normalize("NFKC"),
    "normalize NFKD": core._normalize("NFKD"),
  }).map(([name, check]) => [name, check._zod.def.tx]),
);
