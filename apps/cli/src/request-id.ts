/** Request IDs are 64 hex digits. Tables show the first twelve, so commands also accept a unique prefix. */

import { InvalidArgumentError } from "commander";
import type { Administration } from "./administration.ts";

const FULL_ID = /^[0-9a-f]{64}$/;
const BEGINNING = /^[0-9a-f]{6,63}$/;

/** Validates a request ID argument before any call to the cluster. */
export function requestIdText(given: string): string {
  const text = given.toLowerCase();
  if (FULL_ID.test(text) || BEGINNING.test(text)) return text;
  throw new InvalidArgumentError("expected a request ID: 64 hex digits, or the first 6 or more");
}

/** The full ID: as given, or the only one with this prefix. */
export async function fullRequestId(administration: Administration, text: string): Promise<string> {
  return FULL_ID.test(text) ? text : (await administration.requests.find.query({ idPrefix: text })).requestId;
}
