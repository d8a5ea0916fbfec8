/**
 * The state explorer's search, kept in the URL so that links can be shared: objects by name prefix, or versions by
 * author and time. Invalid values are dropped without an error. Pure.
 */
import { keyOf, type VersionName } from "./version-tones.ts";

export interface Search {
  /** `reads`: what the same requests read. */
  show: "objects" | "versions" | "reads";
  prefix: string;
  /** Objects after this name: a later page. */
  after: string;
  /** 64 hex digits, or empty. */
  request: string;
  server: string;
  /** Empty matches any status. */
  status: "" | "pending" | "verified" | "invalid";
  /** ISO 8601 UTC, or empty. */
  from: string;
  to: string;
  /** The cursor of a later page of versions. */
  before: string;
}

export const noSearch: Search = {
  show: "objects",
  prefix: "",
  after: "",
  request: "",
  server: "",
  status: "",
  from: "",
  to: "",
  before: "",
};

const textLengthMax = 512;
const pageSize = 50;

const requestIdForm = /^[0-9a-f]{64}$/;
const placeForm = /^\d{1,16}(\.\d{1,16}){0,3}$/;

export const isRequestId = (text: string): boolean => requestIdForm.test(text);
/** type/key, as every object is named. */
export const isObjectName = (text: string): boolean => /^\$?[a-z][a-z0-9-]*\/.+$/.test(text);

export function readSearch(query: URLSearchParams): Search {
  const text = (name: string) => (query.get(name) ?? "").trim().slice(0, textLengthMax);
  const formed = (name: string, isFormed: (text: string) => boolean) => (isFormed(text(name)) ? text(name) : "");
  const known = <Word extends string>(name: string, words: readonly Word[]) =>
    words.find((word) => word === query.get(name));
  return {
    show: known("show", ["versions", "reads"]) ?? "objects",
    prefix: text("prefix"),
    after: text("after"),
    request: formed("request", isRequestId),
    server: text("server").slice(0, 200),
    status: known("status", ["pending", "verified", "invalid"]) ?? "",
    from: timeOf(text("from")),
    to: timeOf(text("to")),
    before: formed("before", (place) => placeForm.test(place)),
  };
}

function timeOf(text: string): string {
  const at = Date.parse(text);
  return text === "" || Number.isNaN(at) ? "" : new Date(at).toISOString();
}

const ofObjects = ["prefix", "after"] as const;
const ofVersions = ["request", "server", "status", "from", "to", "before"] as const;

/** The URL of a search, omitting empty fields and those that do not apply to the view. */
export function addressOf(search: Search): string {
  const query = new URLSearchParams();
  if (search.show !== "objects") query.set("show", search.show);
  for (const name of search.show === "objects" ? ofObjects : ofVersions) {
    if (search[name] !== "") query.set(name, search[name]);
  }
  const text = query.toString();
  return text === "" ? "/state" : `/state?${text}`;
}

export const addressOfRequest = (request: string): string => `/requests/${request}`;
export const addressOfServer = (server: string): string => addressOf({ ...noSearch, show: "versions", server });

const lastMs = 600_000;

/** The search restricted to the last ten minutes, keeping the other filters. */
export function lastMinutesOf(search: Search, now: number): Search {
  const from = new Date(now - lastMs).toISOString();
  return { ...search, show: search.show === "objects" ? "versions" : search.show, from, to: "", before: "" };
}

/** The page of an object; with a version, and the slot that decided it when it is known, the page that shows this one. */
export function addressOfObject(object: string, version?: VersionName & { slot?: number | null | undefined }): string {
  const place = `/state/${encodeURIComponent(object)}`;
  if (version === undefined) return place;
  // The slot that invalidated a version verified no version of that object, so no page starts there.
  const { slot } = version.status === "invalid" ? {} : version;
  return `${place}?version=${keyOf(version)}${typeof slot === "number" ? `&slot=${slot}` : ""}`;
}

export function objectsInput({ prefix, after }: Search) {
  return { prefix, limit: pageSize, ...(after === "" ? {} : { after }) };
}

export function versionsInput({ show, request, server, status, from, to, before }: Search) {
  return {
    limit: pageSize,
    ...(show === "reads" ? { reads: true } : {}),
    ...(status === "" ? {} : { status }),
    ...(request === "" ? {} : { requestId: request }),
    ...(server === "" ? {} : { executionServer: server }),
    ...(from === "" ? {} : { from }),
    ...(to === "" ? {} : { to }),
    ...(before === "" ? {} : { before }),
  };
}

/** The equivalent CLI command. */
export function commandOf(search: Search): string {
  const options =
    search.show === "objects"
      ? [search.prefix, search.after === "" ? "" : `--after ${search.after}`]
      : ofVersions.map((name) => (search[name] === "" ? "" : `--${name} ${search[name]}`));
  const given = options.filter((option) => option !== "");
  // Without any filter the command lists objects; the newest versions are those since the beginning.
  if (search.show !== "objects" && given.length === 0) given.push("--from 1970-01-01T00:00Z");
  return ["npx redoubt state list", ...given].join(" ");
}

/** "2026-03-01T12:00" in the reader's zone, as the browser's own field has it; empty for empty. */
export function toLocalField(iso: string): string {
  if (iso === "") return "";
  const at = new Date(iso);
  const two = (value: number) => String(value).padStart(2, "0");
  const day = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
  return `${day}T${two(at.getHours())}:${two(at.getMinutes())}`;
}

export const fromLocalField = (local: string): string => timeOf(local);
