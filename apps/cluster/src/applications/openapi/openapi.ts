/** The client API of an application as OpenAPI 3.1, from the contract's own JSON Schemas (`GET /v1/openapi.json`). */
import type { ContractJson, JsonSchema, OperationContract, OperationRoute } from "@redoubt/application/internal";
import { csvColumnsOf, isSchedulerOnly, refusalType } from "@redoubt/application/internal";
import { conflictMembers } from "./openapi-conflicts.ts";
import {
  anyOf,
  clientInput,
  clientOutput,
  type Failure,
  routeFailure,
  routeRequest,
  schemaOfBody,
  securityOf,
  securitySchemes,
  webhookJson,
} from "./openapi-routes.ts";
import { ComponentSchemas } from "./openapi-schemas.ts";

type Json = Readonly<Record<string, unknown>>;

const PROBLEM = "#/components/schemas/Problem";
const REQUEST_STATUS = "#/components/schemas/RequestStatus";

/** The status of a request, as returned to its owner. */
const REQUEST_STATUS_SCHEMA: Json = {
  type: "object",
  properties: {
    requestId: { type: "string" },
    operation: { type: "string" },
    state: { enum: ["pending", "held", "verified", "rejected"] },
    heldUntil: {
      type: "integer",
      description: "While the request is held: when it will be rejected, in milliseconds since 1970",
    },
    runId: { type: "string", description: "If a reviewer has run it after its rejection: the ID of that run" },
    status: { type: "integer", description: "When verified: the status of its reply" },
    body: { description: "When verified: the body of its reply" },
  },
  required: ["requestId", "operation", "state"],
};

const PROBLEM_SCHEMA: Json = {
  type: "object",
  description: "Problem document (RFC 9457)",
  properties: {
    type: { type: "string" },
    title: { type: "string" },
    status: { type: "integer" },
    detail: { type: "string" },
  },
  required: ["type", "title", "status"],
};

const requestPath: Json = {
  get: {
    operationId: "request-status",
    summary: "Status of a request of this client",
    parameters: [{ name: "id", in: "path", required: true, schema: { type: "string", pattern: "^[0-9a-f]{64}$" } }],
    responses: {
      "200": {
        description: "The request's status",
        content: { "application/json": { schema: { $ref: REQUEST_STATUS } } },
      },
      ...Object.fromEntries(
        [
          ["401", "The client key is missing or invalid"],
          ["403", "The client is blocked"],
          ["404", "There is no such request, or it is another client's"],
          ["503", "Not available now; see Retry-After"],
        ].map(([status, description]) => [
          status,
          { description, content: { "application/problem+json": { schema: { $ref: PROBLEM } } } },
        ]),
      ),
    },
  },
};

/** Problems that the infrastructure itself may answer with, whatever the operation. */
const INFRASTRUCTURE_PROBLEMS: readonly (readonly [status: string, description: string])[] = [
  ["400", "The request is malformed; the problem names each field"],
  ["401", "The client key or token is missing or invalid"],
  ["403", "The request was blocked or quarantined"],
  ["409", "The request would store a duplicate or violate an invariant, or was cancelled"],
  ["410", "The idempotency key has expired"],
  ["413", "The request is too large"],
  ["415", "The request body is not JSON"],
  ["422", "The idempotency key was used with another body"],
  ["429", "Too many requests; see Retry-After"],
  ["500", "The application failed on this request; nothing was changed"],
  ["503", "Not available now; see Retry-After"],
  ["504", "The outcome is unknown; retry with the same idempotency key"],
];

/** OpenAPI 3.1 document of the contract. */
export function openApiOf(contract: ContractJson): Json {
  const paths: Record<string, Json> = { "/v1/requests/{id}": requestPath };
  const schemas = new ComponentSchemas({ RequestStatus: REQUEST_STATUS_SCHEMA, Problem: PROBLEM_SCHEMA });
  for (const operation of Object.values(contract.operations)) {
    const { name, route } = operation;
    // Built-in operations and the follow-ups of calls are not for clients.
    if (name.startsWith("$") || (isSchedulerOnly(operation) && !route)) continue;
    const input = schemas.place(clientInput(operation), `${name}.input`);
    if (route?.verify)
      paths[route.path] = { ...paths[route.path], post: webhookJson(operation, route, input, schemas.resolve(input)) };
    if (route?.verify) continue;
    const output = schemas.place(clientOutput(operation), `${name}.output`);
    const post = operationJson(contract, operation, input, output);
    paths[`/v1/operations/${name}`] = { post };
    if (!route) continue;
    const { requestBody: _, ...common } = post;
    const request = routeRequest(route, input, schemas.resolve(input));
    paths[route.path] = {
      ...paths[route.path],
      [route.method.toLowerCase()]: {
        ...common,
        ...request,
        operationId: `${name}-route`,
        parameters: [...request.parameters, ...(route.method === "GET" && operation.readOnly ? [] : [IDEMPOTENCY_KEY])],
        responses: responsesOf(contract, operation, output, route),
      },
    };
  }
  return {
    openapi: "3.1.0",
    info: { title: contract.title, version: String(contract.version) },
    jsonSchemaDialect: "https://json-schema.org/draft/2020-12/schema",
    security: [{ clientKey: [] }],
    paths,
    components: {
      securitySchemes: securitySchemes(contract),
      schemas: schemas.all,
    },
  };
}

const IDEMPOTENCY_KEY: Json = {
  name: "Idempotency-Key",
  in: "header",
  required: false,
  description: "A request that is retried with the same key takes effect once and gets the same reply",
  schema: { type: "string", maxLength: 256 },
};

function operationJson(
  contract: ContractJson,
  operation: OperationContract,
  input: JsonSchema,
  output: JsonSchema,
): Json {
  return {
    operationId: operation.name,
    summary: operation.title,
    ...(operation.description ? { description: operation.description } : {}),
    ...securityOf(contract, operation),
    parameters: [IDEMPOTENCY_KEY],
    requestBody: { required: true, content: { "application/json": { schema: input } } },
    responses: responsesOf(contract, operation, output),
  };
}

function failuresOf(contract: ContractJson, operation: OperationContract, isRoute: boolean): Failure[] {
  const own = INFRASTRUCTURE_PROBLEMS.map(([status, description]) => ({ status: Number(status), description }));
  const refusals = Object.entries(operation.refusals).map(([name, { status, title, body }]) =>
    isRoute && body !== undefined
      ? { status, description: title, body: { ...schemaOfBody(body), examples: [body] } }
      : { status, description: `${title} (${refusalType(contract, name)})` },
  );
  return [...(isRoute ? own.map((failure) => routeFailure(contract, failure)) : own), ...refusals];
}

/** @param members what a problem document with this status may have besides the usual fields */
function failureResponse(failures: readonly Failure[], members: JsonSchema | undefined): Json {
  const bodies = failures.map(({ body }) => body).filter((body) => body !== undefined);
  return {
    description: failures.map(({ description }) => description).join("; or: "),
    content: {
      ...(bodies.length > 0 && { "application/json": { schema: anyOf(bodies) } }),
      ...(bodies.length < failures.length && { "application/problem+json": { schema: { $ref: PROBLEM, ...members } } }),
    },
  };
}

/** Without `route`: the responses of `POST /v1/operations/{name}`. */
function responsesOf(contract: ContractJson, operation: OperationContract, output: Json, route?: OperationRoute): Json {
  const columns = route && csvColumnsOf(operation);
  const content = columns
    ? { "text/csv": { schema: { type: "string", description: `Columns: ${columns.join(", ")}` } } }
    : { "application/json": { schema: output } };
  const responses: Record<string, Json> = {
    [route?.status ?? 200]: {
      description: "Done",
      headers: {
        "Redoubt-Request-Id": { schema: { type: "string" } },
        "Idempotent-Replayed": {
          schema: { type: "string", const: "true" },
          description: "The reply of an earlier request",
        },
        ...(route?.csv?.next !== undefined && {
          "Redoubt-Next": { schema: { type: "string" }, description: "The next page's cursor, percent-encoded" },
        }),
      },
      ...(route?.status !== 204 && { content }),
    },
  };
  if (operation.onQuarantine === "hold")
    responses["202"] = {
      description:
        "Quarantined, and held for an administrator until heldUntil; the same key gives its reply when released",
      headers: {
        Location: { schema: { type: "string" }, description: "The URL of the request's status" },
        "Redoubt-Request-Id": { schema: { type: "string" } },
      },
      content: { "application/json": { schema: { $ref: REQUEST_STATUS } } },
    };
  const failures = failuresOf(contract, operation, route !== undefined);
  for (const { status } of failures)
    responses[status] ??= failureResponse(
      failures.filter((each) => each.status === status),
      status === 409 ? conflictMembers(contract, operation) : undefined,
    );
  return responses;
}
