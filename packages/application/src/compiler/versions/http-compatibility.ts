/** Checks that a new version's HTTP changes do not break clients that use the active version's routes. */
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import {
  csvColumnsOf,
  type OperationRoute,
  parameterOf,
  pathShape,
  publicUrlFields,
  routeFields,
} from "../../model/contract/http-contract.ts";
import type { ReportAt } from "../../model/contract/problems.ts";
import { jsonEqual } from "../../model/values/json-values.ts";

export function compareRoutes(
  before: OperationContract,
  after: OperationContract,
  where: string,
  { problem, consent, note }: Readonly<Record<"problem" | "consent" | "note", ReportAt>>,
): void {
  const filled = publicUrlFields(after.input);
  for (const field of publicUrlFields(before.input))
    if (!filled.includes(field)) note(where, "input", `"${field}" is no longer filled with the public URL`);
  const { route } = before;
  if (!route) return;
  if (route.method !== after.route?.method || route.path !== after.route.path) {
    consent(where, "route", `${route.method} ${route.path} is missing`);
    return;
  }
  const status = route.status ?? 200;
  if (status !== (after.route.status ?? 200)) consent(where, "route", `status must stay ${status}: clients check it`);
  if (route.body !== after.route.body) consent(where, "route", "the body would be read into other fields");
  compareCsv(before, after, (message) => consent(where, "route", message));
  if (!route.verify && after.route.verify) consent(where, "route", "requests without a signature would be refused");
  else if (route.verify?.secret !== after.route.verify?.secret || route.verify?.scheme !== after.route.verify?.scheme)
    problem(where, "route", "the scheme and secret of verify cannot change; add an operation with another route");
  else if ((route.verify?.identifyBy ?? "delivery") !== (after.route.verify?.identifyBy ?? "delivery"))
    note(where, "route", "verify.identifyBy changed; an earlier event runs again if it is redelivered");
  const old = routeFields(route, before.input);
  const next = routeFields(after.route, after.input);
  for (const field of old.query)
    if (next.body.includes(field)) consent(where, "route", `"${field}" is no longer read from the query string`);
  for (const field of old.body)
    if (next.query.includes(field)) consent(where, "route", `"${field}" moves from the body to the query string`);
  for (const [name, refusal] of Object.entries(before.refusals)) {
    const other = Object.hasOwn(after.refusals, name) ? after.refusals[name] : undefined;
    if (other && (other.status !== refusal.status || !jsonEqual(other.body ?? null, refusal.body ?? null)))
      note(where, "refusals", `"${name}" has another status or body`);
  }
}

function compareCsv(before: OperationContract, after: OperationContract, problem: (message: string) => void): void {
  const [old, next] = [csvColumnsOf(before), csvColumnsOf(after)];
  if (!old !== !next) problem(`the reply must stay ${old ? "CSV" : "JSON"}`);
  else if (old?.some((name, at) => name !== next?.[at]))
    problem(`the CSV columns must begin with ${old.join(", ")}: clients may read them by position`);
  else if (before.route?.csv?.next !== undefined && after.route?.csv?.next === undefined)
    problem("the next page's cursor is no longer sent");
}

export function compareHttp(
  before: ContractJson,
  after: ContractJson,
  isInUse: (operation: string) => boolean,
  note: ReportAt,
): void {
  // Taking access away from an origin may be the purpose of the version.
  const origins = after.cors?.origins ?? [];
  const lost = origins.includes("*") ? [] : (before.cors?.origins ?? []).filter((origin) => !origins.includes(origin));
  const verb = lost.length === 1 ? "is" : "are";
  if (lost.length > 0)
    note("contract", "cors", `${lost.join(", ")} ${verb} no longer allowed: such pages stop working`);
  if (before.cors?.credentials && !after.cors?.credentials)
    note("contract", "cors", "requests with credentials are no longer allowed");
  if (!jsonEqual(before.errors ?? {}, after.errors ?? {}))
    note("contract", "errors", "errors on routes have another status or body");
  const old = Object.values(before.operations);
  for (const { name, route } of Object.values(after.operations)) {
    if (!route || old.some((each) => each.route && keyOf(each.route) === keyOf(route))) continue;
    const shadowed = old.find((each) => each.route && isInUse(each.name) && takesRequestsOf(route, each.route));
    if (shadowed)
      note(`operation ${name}`, "route", `${route.path} captures requests that operation ${shadowed.name} handles now`);
  }
}

const keyOf = ({ method, path }: OperationRoute): string => `${method} ${pathShape(path)}`;

/** Some request matches both routes, and the first wins by having a literal segment earlier. */
function takesRequestsOf(route: OperationRoute, other: OperationRoute): boolean {
  const literalsOf = ({ path }: OperationRoute): (string | undefined)[] =>
    path
      .replace(/\/$/, "")
      .split("/")
      .map((segment) => (parameterOf(segment) === undefined ? segment : undefined));
  const [ours, theirs] = [literalsOf(route), literalsOf(other)];
  if (route.method !== other.method || ours.length !== theirs.length) return false;
  const overlaps = ours.every((each, at) => each === undefined || theirs[at] === undefined || each === theirs[at]);
  return overlaps && ours[ours.findIndex((each, at) => each !== theirs[at])] !== undefined;
}
