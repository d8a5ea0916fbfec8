/** The parts of an OpenAPI document that describe a contract's own routes, its `errors` and its end users. */
import {
  type ContractJson,
  errorShape,
  fieldSchemas,
  type JsonSchema,
  type OperationContract,
  type OperationRoute,
  publicUrlFields,
  routeFields,
} from "@redoubt/application/internal";

type Json = Readonly<Record<string, unknown>>;

/** One way in which a request can fail. `body` is undefined for a problem document. */
export interface Failure {
  readonly status: number;
  readonly description: string;
  readonly body?: JsonSchema | undefined;
}

/** An object schema with only some of its fields. */
function withFields(schema: JsonSchema, isKept: (name: string) => boolean): JsonSchema {
  const { id: _, required, ...rest } = schema;
  const kept = Array.isArray(required) ? required.filter(isKept) : [];
  const properties = Object.fromEntries([...fieldSchemas(schema)].filter(([name]) => isKept(name)));
  return { ...rest, properties, ...(kept.length > 0 && { required: kept }) };
}

/** The input as clients send it. */
export function clientInput({ input }: OperationContract): JsonSchema {
  const filled = publicUrlFields(input);
  return filled.length === 0 ? input : withFields(input, (name) => !filled.includes(name));
}

/** The reply as clients get it: with the token that the regulator adds. */
export function clientOutput({ output, account }: OperationContract): JsonSchema {
  const added = (schema: JsonSchema, [name = "", ...rest]: readonly string[]): JsonSchema => {
    const fields = fieldSchemas(schema);
    const field =
      rest.length > 0
        ? added(fields.get(name) ?? {}, rest)
        : { type: "string", description: "Send it in the Authorization header" };
    // The same id may name this schema without a token elsewhere.
    const { id: _, required, ...others } = schema;
    return {
      ...others,
      properties: { ...Object.fromEntries(fields), [name]: field },
      required: [...new Set([...(Array.isArray(required) ? required : []), name])],
    };
  };
  return account?.token === undefined ? output : added(output, account.token.split("."));
}

/** `placed` is the input's schema as the document has it, and `resolved` the same without a reference at its top. */
export function routeRequest(
  route: OperationRoute,
  placed: JsonSchema,
  resolved: JsonSchema,
): { readonly parameters: readonly Json[]; readonly requestBody?: Json } {
  const { path, query, body, readsBody } = routeFields(route, resolved);
  const schemas = fieldSchemas(resolved);
  const isRequired = (name: string): boolean => Array.isArray(resolved.required) && resolved.required.includes(name);
  const parameter = (name: string, place: string, required: boolean): Json => {
    const schema = schemas.get(name) ?? {};
    const { description } = schema;
    return { name, in: place, required, ...(description !== undefined && { description }), schema };
  };
  const parameters = [
    ...path.map((name) => parameter(name, "path", true)),
    ...query.map((name) => parameter(name, "query", isRequired(name))),
  ];
  if (!readsBody || (body.length === 0 && typeof resolved.additionalProperties !== "object")) return { parameters };
  const fields = parameters.length === 0 ? placed : withFields(resolved, (name) => body.includes(name));
  const schema = route.body === undefined ? fields : schemas.get(route.body);
  return { parameters, requestBody: { required: body.some(isRequired), content: { "application/json": { schema } } } };
}

/** A route with `verify`. Its operation runs later, so neither its reply nor its refusals are responses. */
export const webhookJson = (
  { name, title }: OperationContract,
  route: OperationRoute,
  placed: JsonSchema,
  resolved: JsonSchema,
): Json => ({
  operationId: `${name}-route`,
  summary: title,
  description: `A provider's webhook, signed by the scheme ${route.verify?.scheme}.`,
  security: [],
  ...routeRequest(route, placed, resolved),
  responses: {
    [route.status ?? 200]: { description: "The event is stored, or was received before" },
    "400": { description: "The event does not match the schema" },
    "401": { description: "The signature is missing, wrong or too old" },
    "503": { description: "Not available now; see Retry-After" },
  },
});

/** A regulator error, in the form that the contract's `errors` defines. */
export function routeFailure({ errors }: ContractJson, { status, description }: Failure): Failure {
  const shape = errorShape(errors, status);
  return { status: shape.status, description, body: shape.body === undefined ? undefined : schemaOfBody(shape.body) };
}

/** Describes a declared body by its structure; its strings are examples. */
export function schemaOfBody(body: unknown): JsonSchema {
  if (body === null) return { type: "null" };
  if (body === "{status}") return { type: "integer" };
  if (typeof body !== "object") return { type: typeof body };
  if (Array.isArray(body)) return { type: "array", ...(body.length > 0 && { items: anyOf(body.map(schemaOfBody)) }) };
  const properties = Object.fromEntries(Object.entries(body).map(([name, value]) => [name, schemaOfBody(value)]));
  return { type: "object", properties, required: Object.keys(body) };
}

export function anyOf(schemas: readonly JsonSchema[]): JsonSchema {
  const distinct = [...new Map(schemas.map((each) => [JSON.stringify(each), each])).values()];
  return distinct.length === 1 ? (distinct[0] as JsonSchema) : { anyOf: distinct };
}

export function securitySchemes({ users }: ContractJson): Json {
  const clientKey = { type: "http", scheme: "bearer" };
  if (!users) return { clientKey };
  const userToken =
    users.scheme === "Bearer"
      ? { type: "http", scheme: "bearer", bearerFormat: "JWT" }
      : {
          type: "apiKey",
          in: "header",
          name: "Authorization",
          description: `"${users.scheme} <token>" or "Bearer <token>"`,
        };
  return { clientKey, userToken };
}

/** Empty where the document's default, a client key, applies. */
export function securityOf({ users }: ContractJson, { allow }: OperationContract): Json {
  if (!users) return {};
  if (allow.includes("anonymous")) return { security: [{}, { userToken: [] }, { clientKey: [] }] };
  if (!allow.includes("user")) return {};
  return { security: [{ userToken: [] }, ...(allow.length > 1 ? [{ clientKey: [] }] : [])] };
}
