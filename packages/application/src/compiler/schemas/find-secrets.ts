/** Finds the fields that `secret()` has marked in a serialized schema. */
import {
  placesIn,
  type SchemaNode,
  type SerializedSchema,
  type SerializedValue,
} from "../../model/contract/serialized-schema.ts";

const memberOf = (node: SchemaNode, name: string): SerializedValue | undefined =>
  node.definition.find(([each]) => each === name)?.[1];

const isMarked = (node: SchemaNode): boolean => memberOf(node, "secret") === true;

export const hasSecrets = ({ nodes }: SerializedSchema): boolean => nodes.some(isMarked);

/** Constructs that leave the position of their inner value as it is. */
const WRAPPERS: ReadonlySet<string> = new Set([
  "ZodOptional",
  "ZodExactOptional",
  "ZodNonOptional",
  "ZodNullable",
  "ZodReadonly",
]);

export interface FoundSecrets {
  readonly fields: readonly string[];
  /** The schema with a plain string in the place of each secret. */
  readonly sealed: SerializedSchema;
  readonly problems: readonly string[];
}

const PLAIN_STRING: SchemaNode = { construct: "ZodString", definition: [["type", "string"]] };
const FIELD_NAME = /^[A-Za-z_][A-Za-z0-9_-]*$/;

/** Every secret is either listed with its path or reported as a problem. */
export function findSecrets(rules: SerializedSchema): FoundSecrets {
  const fields: string[] = [];
  const problems: string[] = [];
  const nodes = [...rules.nodes];
  // Copy the nodes on the path to a secret: the same schema may also be used for a field that is not secret.
  const visit = (place: number, path: string, isSecret: boolean, above: readonly number[]): SerializedValue => {
    const node = rules.nodes[place] as SchemaNode;
    const marked = isSecret || isMarked(node);
    if (!marked && !reachesSecret(rules, place)) return ["node", place];
    const below = (written: SerializedValue | undefined, at: string, inherits: boolean): SerializedValue =>
      visit(placesIn(written)[0] as number, at, inherits, [...above, place]);
    const refuse = (message: string): SerializedValue => {
      problems.push(path === "" ? message : `${path}: ${message}`);
      return ["node", place];
    };
    const copyWith = (name: string, value: SerializedValue): SerializedValue => {
      const others = node.definition.filter(([each]) => each !== name && each !== "secret");
      return ["node", nodes.push({ construct: node.construct, definition: [...others, [name, value]] }) - 1];
    };
    if (above.includes(place)) return refuse("secret() cannot be used in a recursive schema");
    if (WRAPPERS.has(node.construct)) return copyWith("innerType", below(memberOf(node, "innerType"), path, marked));
    if (marked && memberOf(node, "type") === "string" && memberOf(node, "coerce") !== true) {
      fields.push(path);
      return ["node", nodes.push(PLAIN_STRING) - 1];
    }
    if (marked) return refuse("secret() takes a string schema without a default or coercion, such as z.string()");
    if (node.construct === "ZodArray") return copyWith("element", below(memberOf(node, "element"), `${path}[]`, false));
    const shape = memberOf(node, "shape");
    const isCaught = placesIn(memberOf(node, "catchall")).some((each) => reachesSecret(rules, each));
    if (node.construct !== "ZodObject" || isCaught || !Array.isArray(shape))
      return refuse("secret() may be inside objects, arrays, optional() and nullable() only");
    const members = (shape[1] as readonly (readonly [string, SerializedValue])[]).map(([name, member]) => {
      if (!FIELD_NAME.test(name) && placesIn(member).some((each) => reachesSecret(rules, each)))
        refuse(`"${name}" holds a secret, so its name must be letters, digits, _ and -`);
      return [name, below(member, path === "" ? name : `${path}.${name}`, false)] as const;
    });
    return copyWith("shape", ["fields", members]);
  };
  const [root = 0] = placesIn(visit(0, "", false, []));
  nodes[0] = nodes[root] as SchemaNode;
  return { fields, sealed: { nodes, alters: rules.alters }, problems };
}

function reachesSecret(rules: SerializedSchema, place: number, seen: Set<number> = new Set()): boolean {
  const node = rules.nodes[place];
  if (!node || seen.has(place)) return false;
  seen.add(place);
  const inner = node.definition.flatMap(([, value]) => placesIn(value));
  return isMarked(node) || inner.some((each) => reachesSecret(rules, each, seen));
}
