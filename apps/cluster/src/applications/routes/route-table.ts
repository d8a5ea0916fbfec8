/** The routes of one version of a contract, prepared once, and which of them a request matches. Pure. */
import {
  type ContractJson,
  csvColumnsOf,
  type ErrorsContract,
  fieldSchemas,
  type OperationContract,
  type OperationRoute,
  parameterOf,
  publicUrlFields,
  ROUTE_METHODS,
  type RouteCsv,
  type RouteVerification,
  rangeFiltersOf,
  refusalType,
  routeFields,
} from "@redoubt/application/internal";
import { tryOr } from "../../adapters/try-or.ts";
import { Cors } from "./cors.ts";
import { type Parameter, parameterFor } from "./parameters.ts";
import { InputFields } from "./unread-fields.ts";

export interface OwnRoute {
  readonly operation: string;
  /** Its own, and HEAD for a GET that changes nothing. */
  readonly methods: readonly string[];
  readonly path: string;
  /** A string is a literal segment. */
  readonly segments: readonly (string | Parameter)[];
  readonly query: readonly Parameter[];
  readonly fields: InputFields;
  readonly readsBody: boolean;
  readonly bodyField: string | undefined;
  readonly status: number;
  readonly csv: (RouteCsv & { readonly columns: readonly string[] }) | undefined;
  readonly verify: RouteVerification | undefined;
  /** Keyed by the `type` of the problem document that they replace. */
  readonly refusalBodies: ReadonlyMap<string, string>;
  readonly errors: ErrorsContract | undefined;
  /** The Authorization scheme, for challenges. */
  readonly scheme: string;
}

export type RouteMatch =
  | { readonly kind: "own"; readonly route: OwnRoute; readonly path: string; readonly query: string }
  | { readonly kind: "own-method"; readonly allow: string }
  | { readonly kind: "own-unknown" };

type HttpContract = Pick<ContractJson, "name" | "objects" | "operations" | "cors" | "errors" | "users">;

const METHOD_ORDER: readonly string[] = ROUTE_METHODS.flatMap((each) => (each === "GET" ? [each, "HEAD"] : each));

export class RouteTable {
  static readonly EMPTY: RouteTable = new RouteTable({ name: "", objects: {}, operations: {} });

  readonly cors: Cors | undefined;
  readonly errors: ErrorsContract | undefined;
  /** By the number of segments; a route with a literal segment comes before one with a parameter in its place. */
  readonly #routes = new Map<number, OwnRoute[]>();
  readonly #publicUrlFields = new Map<string, readonly string[]>();
  readonly #fields = new Map<string, InputFields>();

  constructor(contract: HttpContract) {
    this.cors = contract.cors && new Cors(contract.cors);
    this.errors = contract.errors;
    const routes: OwnRoute[] = [];
    for (const operation of Object.values(contract.operations)) {
      const filled = publicUrlFields(operation.input);
      if (filled.length > 0) this.#publicUrlFields.set(operation.name, filled);
      this.#fields.set(operation.name, inputFieldsOf(contract, operation, []));
      if (operation.route) routes.push(ownRoute(contract, operation, operation.route));
    }
    for (const route of routes.sort((a, b) => rankOf(a).localeCompare(rankOf(b)))) {
      const { length } = route.segments;
      this.#routes.set(length, [...(this.#routes.get(length) ?? []), route]);
    }
  }

  /** Undefined when the operation has no `publicUrl()` field. */
  publicUrlFieldsOf(operation: string): readonly string[] | undefined {
    return this.#publicUrlFields.size === 0 ? undefined : this.#publicUrlFields.get(operation);
  }

  /** For `POST /v1/operations/{name}`, which reads only its body. */
  fieldsOf(operation: string): InputFields | undefined {
    return this.#fields.get(operation);
  }

  /** `path` and `query` are percent-encoded as they came. */
  match(method: string, path: string, query: string): RouteMatch {
    const segments = segmentsOf(path).map(decodedOrRaw);
    const matching = (this.#routes.get(segments.length) ?? []).filter((route) =>
      route.segments.every((each, at) => (typeof each === "string" ? each === segments[at] : segments[at] !== "")),
    );
    if (matching.length === 0) return { kind: "own-unknown" };
    const allowed = matching.filter(({ methods }) => methods.includes(method));
    // A contract may give `/a` and `/a/` to different operations.
    const route = allowed.find((each) => each.path === path && !path.includes("{")) ?? allowed[0];
    if (route) return { kind: "own", route, path, query };
    const allow = METHOD_ORDER.filter((each) => matching.some(({ methods }) => methods.includes(each)));
    return { kind: "own-method", allow: [...allow, ...(this.cors ? ["OPTIONS"] : [])].join(", ") };
  }
}

/** One trailing slash makes no difference. */
export const segmentsOf = (path: string): string[] => (path.endsWith("/") ? path.slice(0, -1) : path).split("/");

/** A segment that cannot be decoded matches no literal; as a parameter it is refused when the input is read. */
function decodedOrRaw(segment: string): string {
  return tryOr(() => (segment.includes("%") ? decodeURIComponent(segment) : segment), segment);
}

const rankOf = ({ segments }: OwnRoute): string => segments.map((each) => (typeof each === "string" ? 0 : 1)).join("");

/** The fields that a client can set. */
function inputFieldsOf(contract: HttpContract, operation: OperationContract, inQuery: readonly string[]): InputFields {
  const { input } = operation;
  const filled = publicUrlFields(input);
  const filters = rangeFiltersOf(contract, operation);
  const required: unknown[] = Array.isArray(input.required) ? input.required : [];
  return new InputFields(
    [...fieldSchemas(input).keys()].filter((name) => !filled.includes(name)),
    inQuery,
    filters && { filters, hasOptionalFilter: filters.some((name) => !required.includes(name)) },
  );
}

function ownRoute(contract: HttpContract, operation: OperationContract, route: OperationRoute): OwnRoute {
  const { input } = operation;
  const { query, readsBody } = routeFields(route, input);
  const schemas = fieldSchemas(input);
  const required: unknown[] = Array.isArray(input.required) ? input.required : [];
  const parameter = (name: string): Parameter => parameterFor(name, schemas.get(name) ?? {}, required.includes(name));
  const refusals = Object.entries(operation.refusals).filter(([, { body }]) => body !== undefined);
  return {
    operation: operation.name,
    methods: route.method === "GET" && operation.readOnly ? ["GET", "HEAD"] : [route.method],
    path: route.path,
    segments: segmentsOf(route.path).map((segment) => {
      const name = parameterOf(segment);
      return name === undefined ? segment : parameter(name);
    }),
    query: query.map(parameter),
    fields: inputFieldsOf(contract, operation, query),
    readsBody,
    bodyField: route.body,
    status: route.status ?? 200,
    csv: route.csv && { ...route.csv, columns: csvColumnsOf(operation) ?? [] },
    verify: route.verify,
    refusalBodies: new Map(refusals.map(([name, { body }]) => [refusalType(contract, name), JSON.stringify(body)])),
    errors: contract.errors,
    scheme: contract.users?.scheme ?? "Bearer",
  };
}
