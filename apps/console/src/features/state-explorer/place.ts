/** Resolves a URL to a page of an object's history and to one of its versions. Pure. */
import { keyOf, type VersionName } from "./version-tones.ts";

const pageSize = 30;

export interface Place {
  /** A cursor from an earlier response; empty for the newest page. */
  before: string;
  /** The key of the selected version (`keyOf`); empty for the newest verified one. */
  version: string;
  /** The slot that decided that version; empty if the link omits it. */
  slot: string;
}

export function readPlace(query: URLSearchParams): Place {
  const formed = (name: string, form: RegExp) => {
    const text = query.get(name) ?? "";
    return form.test(text) ? text : "";
  };
  const two = /^\d{1,16}\.\d{1,16}$/;
  const key = /^\d{1,16}\.\d{1,16}(\.[0-9a-f]{8})?$/;
  return { before: formed("before", two), version: formed("version", key), slot: formed("slot", /^\d{1,16}$/) };
}

export function historyInput(object: string, before: string) {
  return { object, limit: pageSize, ...(before === "" ? {} : { before }) };
}

/** The cursor of the page with a version that is not on the newest page; empty if it is shown or cannot be found. */
export function pageOf(place: Place, shown: readonly VersionName[]): string {
  const { before, version, slot } = place;
  if (before !== "" || version === "" || slot === "" || shown.some((each) => keyOf(each) === version)) return "";
  const [number = 0] = version.split(".").map(Number);
  return `${slot}.${number + 1}`;
}
