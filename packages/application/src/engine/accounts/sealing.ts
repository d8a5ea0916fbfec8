/** Replaces the secrets of an input. The regulator and the test kit differ only in what they put in their place. */
import type { OperationContract } from "../../model/contract/contract-json.ts";
import type { SecretsContract } from "../../model/contract/users-contract.ts";
import type { FieldProblem } from "../../model/names/template.ts";
import { readerOf } from "../../model/schemas/contract-readers.ts";
import type { ReadValue } from "../../model/schemas/deserialize-schema.ts";
import { isObject } from "../../model/values/json-values.ts";

/** Replaces a login's password, so that nothing derived from it is stored. */
export const OMITTED_PASSWORD = "(omitted)";

/**
 * The input that a client sent, without the fields that the schema drops (a repeated password, say). Problems name only the
 * kind of a value: a number or a length may be a secret in the wrong place.
 */
export function readSentInput(secrets: SecretsContract, input: unknown): ReadValue {
  const read = readerOf(secrets.rules).read(input);
  return read.ok ? read : { ok: false, problems: read.problems.map(withoutValue) };
}

const withoutValue = (problem: FieldProblem): FieldProblem => ({ ...problem, got: problem.got.replace(/ .*/, "") });

export const passwordPathOf = ({ account }: OperationContract): string | undefined =>
  account && "password" in account ? account.password : undefined;

/** The value at a path such as `user.password`; undefined when there is none. */
export function valueAtPath(value: unknown, path: string): unknown {
  let current = value;
  for (const name of path.split("."))
    current = isObject(current) && Object.hasOwn(current, name) ? current[name] : undefined;
  return current;
}

/** A copy of a valid input in which `replace` has been applied to every secret. */
export function replaceSecrets(
  { fields }: SecretsContract,
  input: unknown,
  replace: (secret: string, field: string) => string,
): unknown {
  let sealed = input;
  for (const field of fields)
    sealed = replaceAt(sealed, field.replaceAll("[]", ".[]").split("."), (text) => replace(text, field));
  return sealed;
}

/** Has the form of a digest, and is that of no secret. */
const DUMMY_DIGEST = "5d41c0de7be2a9f36180c4e7b95a2d03f8671ce4ab09d52e3c7f18a6b40e9d25";

/** A sealed input with dummies for its secrets. Equal secrets stay equal, and different ones different. */
export function withDummySecrets({ secrets }: OperationContract, sealed: unknown): unknown {
  if (!secrets) return sealed;
  const dummies = new Map([[OMITTED_PASSWORD, OMITTED_PASSWORD]]);
  return replaceSecrets(secrets, sealed, (text) => {
    const dummy = dummies.get(text) ?? dummies.size.toString(16).padStart(8, "0") + DUMMY_DIGEST.slice(8);
    dummies.set(text, dummy);
    return dummy;
  });
}

function replaceAt(value: unknown, [step, ...rest]: readonly string[], replace: (text: string) => string): unknown {
  if (step === undefined) return typeof value === "string" ? replace(value) : value;
  if (step === "[]") return Array.isArray(value) ? value.map((item) => replaceAt(item, rest, replace)) : value;
  if (!isObject(value) || !Object.hasOwn(value, step)) return value;
  return { ...value, [step]: replaceAt(value[step], rest, replace) };
}
