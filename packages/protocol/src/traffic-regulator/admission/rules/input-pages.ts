/** Serves logged inputs to the manager's backtests, in pages that are too small to delay traffic. */
import { type BacktestedRequest, type InputPage, isEndUser, isUserPrincipal, type LoggedInput } from "@redoubt/shared";
import { endUserRoles } from "../end-users.ts";
import type { AdmissionContext } from "../state.ts";
import { isScreened } from "./rule-matcher.ts";

const PAGE_REQUESTS_MAX = 500;
const PAGE_CHARACTERS_MAX = 256 * 1024;

/** @param after the previous page's cursor; empty for the first page */
export function readInputs(regulator: AdmissionContext, log: "L1" | "L2", after: string): Omit<InputPage, "epoch"> {
  const { logs } = regulator;
  if (log === "L2") {
    const start = Math.max(logs.inputs.first, Number(after) || 0);
    const requests = pageOf(regulator, logs.inputs.from(start));
    return { requests, cursor: String(start + requests.length), total: logs.inputs.end - logs.inputs.first };
  }
  const [afterAt = "0", afterId = ""] = after.split(" ");
  const previous = { at: Number(afterAt), requestId: afterId };
  const all = [...logs.allMalformed(), ...logs.held.all()].filter(isScreened);
  const requests = pageOf(regulator, all.filter((entry) => compare(entry, previous) > 0).sort(compare));
  const last = requests.at(-1);
  return { requests, cursor: last ? `${last.at} ${last.requestId}` : after, total: all.length };
}

type Position = { readonly at: number; readonly requestId: string };
const compare = (one: Position, other: Position): number =>
  one.at - other.at || Number(one.requestId > other.requestId) - Number(one.requestId < other.requestId);

function pageOf(regulator: AdmissionContext, inputs: Iterable<LoggedInput>): BacktestedRequest[] {
  const page: BacktestedRequest[] = [];
  let characters = 0;
  for (const { requestId, clientId, address, operation, inputText, inputDigest, at } of inputs) {
    const roles = isEndUser(clientId)
      ? endUserRoles(isUserPrincipal(clientId))
      : (regulator.admission.clients.find({ clientId, address })?.roles ?? []);
    page.push({ requestId, clientId, address, operation, inputText, inputDigest, at, roles });
    characters += inputText.length;
    if (page.length >= PAGE_REQUESTS_MAX || characters >= PAGE_CHARACTERS_MAX) break;
  }
  return page;
}
