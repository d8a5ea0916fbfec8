/** Resolves a URL to a page of an object's history and to one of its versions. Pure. */
import type { inferParserType } from "nuqs/server";
import { urlMatch } from "../../ui/forms/url-state.ts";
import { keyOf, type VersionName } from "./version-tones.ts";

const pageSize = 30;
/** For a version whose link has no slot. */
const pagesSearched = 10;

interface Page {
  readonly versions: readonly VersionName[];
  readonly older: string | null;
}

export const placeParsers = {
  /** A cursor from an earlier response; empty for the newest page. */
  before: urlMatch(/^\d{1,16}\.\d{1,16}$/),
  /** The key of the selected version (`keyOf`); empty for the newest verified one. */
  version: urlMatch(/^\d{1,16}\.\d{1,16}(\.[0-9a-f]{8})?$/),
  /** The slot that decided that version; empty if the link omits it. */
  slot: urlMatch(/^\d{1,16}$/),
};
export type Place = inferParserType<typeof placeParsers>;

/** The slot that invalidated a version verified no version of that object, so no page starts there. */
export const placeOf = (version: VersionName & { slot?: number | null | undefined }) => ({
  version: keyOf(version),
  slot: version.status === "invalid" ? "" : String(version.slot ?? ""),
});

export function historyInput(object: string, before: string) {
  return { object, limit: pageSize, ...(before === "" ? {} : { before }) };
}

/** The cursor of the next page on which to look for the selected version; empty if it is shown, or cannot be older. */
export function pageOf({ version, slot }: Place, { versions, older }: Page): string {
  if (version === "" || older === null || versions.some((each) => keyOf(each) === version)) return "";
  const [number = 0] = version.split(".").map(Number);
  const [olderSlot = 0, olderNumber = 0] = older.split(".").map(Number);
  if (slot === "") return number < olderNumber && olderNumber - number <= pagesSearched * pageSize ? older : "";
  return (Number(slot) - olderSlot || number - olderNumber) < 0 ? `${slot}.${number + 1}` : "";
}
