/**
 * In JavaScript, `value.owner === user` is true for a row without an owner and a caller without a user ID. As with NULL in
 * SQL, such a match must allow nothing, while `user === null` and `value.owner === null` keep their meaning.
 */
import { courseOf, probe, type Probe, type Rule } from "./probe.ts";

/** A user, a lookup or an object that may be missing, as opposed to a field. */
const WHOLE = /^(user|data\.\w+|value\[[^\]]+\])$/;
/** More empty fields than this are tried together, which bounds the runs. */
const SEPARATE_MAX = 16;
const [SAME, OTHER] = ["\0same", "\0other"];

const isEmpty = (value: unknown): boolean => value === null || value === undefined;

/** For an object, one whose fields all have that text. */
const filled = (path: string, text: string): unknown =>
  path !== "user" && WHOLE.test(path) ? new Proxy({}, { get: () => text }) : text;

/**
 * Why the rule does not allow after all, if it holds only through such a match.
 * @param viewOf gives a fresh view each time, because the rule may modify it
 */
export function emptyMatchOf(rule: Rule, viewOf: () => object): string | undefined {
  const empty = new Set<string>();
  const given = probe(rule, viewOf(), (path, found) => {
    if (isEmpty(found)) empty.add(path);
    return found;
  });
  if (!given.holds) return undefined;
  for (const missing of [...empty].filter((path) => WHOLE.test(path)).slice(0, SEPARATE_MAX)) {
    const fields = [...empty].filter((path) => path !== missing && path !== "user");
    for (const group of fields.length > SEPARATE_MAX ? [fields] : fields.map((path) => [path])) {
      const tried = new Set(group);
      const run = (forMissing: string | undefined, forField: string | undefined): Probe =>
        probe(rule, viewOf(), (path, found) => {
          const text = path === missing ? forMissing : tried.has(path) ? forField : undefined;
          return text !== undefined && isEmpty(found) ? filled(path, text) : found;
        });
      if (needsMatch(run, given))
        return `it holds only because ${nameOf(missing)} and ${nameOf(group[0] ?? "")} are both empty`;
    }
  }
  return undefined;
}

function needsMatch(run: (forMissing?: string, forField?: string) => Probe, given: Probe): boolean {
  if (run(undefined, OTHER).holds) return false;
  const unequal = run(SAME, OTHER);
  const comparesThem = courseOf(run(SAME, SAME)) !== courseOf(unequal);
  if (!comparesThem) return false;
  // The rule may also ask for the empty field itself, as in `value.owner === null || value.owner === user`.
  const present = run(SAME, undefined);
  return !(present.holds && (!unequal.holds || courseOf(present) === courseOf(given)));
}

/** The keys of records and the names of objects may be personal data. */
const nameOf = (path: string): string =>
  path
    .replace(/^value\[[^\]]+\]/, "object")
    .split(".", 2)
    .join(".");
