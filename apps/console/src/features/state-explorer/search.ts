/**
 * The state explorer's search, kept in the URL so that links can be shared: objects by name prefix, or versions by
 * author and time. Invalid values are dropped without an error. Pure.
 */
import { createParser, createSerializer, type inferParserType, parseAsStringLiteral } from "nuqs/server";
import { toLocalInput } from "../../text/format.ts";
import { urlChoice, urlMatch, urlText } from "../../ui/forms/url-state.ts";
import { placeOf, placeParsers } from "./place.ts";
import type { VersionName } from "./version-tones.ts";

const pageSize = 50;

const requestIdForm = /^[0-9a-f]{64}$/;

export const isRequestId = (text: string): boolean => requestIdForm.test(text);
/** type/key, as every object is named. */
export const isObjectName = (text: string): boolean => /^\$?[a-z][a-z0-9-]*\/.+$/.test(text);

const urlTime = createParser({ parse: timeOf, serialize: String }).withDefault("");

export const searchParsers = {
  /** `reads`: what the same requests read. */
  show: parseAsStringLiteral(["objects", "versions", "reads"]).withDefault("objects"),
  prefix: urlText(512),
  /** Objects after this name: a later page. */
  after: urlText(512),
  request: urlMatch(requestIdForm),
  server: urlText(),
  status: urlChoice(["pending", "verified", "invalid"]),
  /** ISO 8601 UTC. */
  from: urlTime,
  to: urlTime,
  /** The cursor of a later page of versions. */
  before: urlMatch(/^\d{1,16}(\.\d{1,16}){0,3}$/),
};
export type Search = inferParserType<typeof searchParsers>;

function timeOf(text: string): string {
  const at = Date.parse(text);
  return text === "" || Number.isNaN(at) ? "" : new Date(at).toISOString();
}

const ofVersions = ["request", "server", "status", "from", "to", "before"] as const;

export const addressOf = (search: Partial<Search>): string => createSerializer(searchParsers)("/state", search);

export const addressOfRequest = (request: string): string => `/requests/${request}`;
export const addressOfServer = (server: string): string => addressOf({ show: "versions", server });

const lastMs = 600_000;

/** The search restricted to the last ten minutes, keeping the other filters. */
export function lastMinutesOf(search: Search, now: number): Search {
  const from = new Date(now - lastMs).toISOString();
  return {
    ...search,
    show: search.show === "objects" ? "versions" : search.show,
    prefix: "",
    after: "",
    from,
    to: "",
    before: "",
  };
}

/** The page of an object; with a version, and the slot that decided it when it is known, the page that shows this one. */
export function addressOfObject(object: string, version?: VersionName & { slot?: number | null | undefined }): string {
  return createSerializer(placeParsers)(`/state/${encodeURIComponent(object)}`, version ? placeOf(version) : {});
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

/** "2026-03-01T12:00" in the reader's zone; empty for empty. */
export const toLocalField = (iso: string): string => iso && toLocalInput(Date.parse(iso));

export const fromLocalField = (local: string): string => timeOf(local);
