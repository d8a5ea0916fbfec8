/**
 * Runs a rule on a watched view. A rule is ordinary JavaScript, so the only way to learn what it depends on is to run it
 * with other values, and to note what it reads.
 */
export type Rule = (view: object) => unknown;

export interface Probe {
  readonly holds: boolean;
  /** What the rule read, such as `value.owner`. `before`, `after` and `dataAfter` count as `value` and `data`. */
  readonly paths: ReadonlySet<string>;
  readonly error?: unknown;
}

/** Gives the value that the rule gets instead of the one that was found. */
export type Replace = (path: string, found: unknown) => unknown;

const ROOTS: Readonly<Record<string, string>> = { before: "value", after: "value", dataAfter: "data" };

export function probe(rule: Rule, view: object, replace: Replace = (_, found) => found): Probe {
  const paths = new Set<string>();
  const proxies = new WeakMap<object, object>();
  const read = (path: string, found: unknown): unknown => {
    paths.add(path);
    const value = replace(path, found);
    return typeof value === "object" && value !== null ? watched(value, path) : value;
  };
  const watched = (holder: object, path: string): object => {
    const get = (_: object, key: string | symbol): unknown => {
      const found: unknown = Reflect.get(holder, key);
      if (typeof key === "symbol") return found;
      // The methods `get` and `getOrThrow` of an effect's view.
      if (typeof found === "function")
        return Object.hasOwn(holder, key) ? (name: string) => read(`${path}[${name}]`, found(name)) : found;
      if (path === "") return read(ROOTS[key] ?? key, found);
      return read(Array.isArray(holder) ? `${path}[]` : `${path}.${key}`, found);
    };
    if (!proxies.has(holder)) proxies.set(holder, new Proxy(holder, { get }));
    return proxies.get(holder) as object;
  };
  try {
    return { holds: rule(watched(view, "")) === true, paths };
  } catch (error) {
    return { holds: false, paths, error };
  }
}

/** Equal for two runs that took the same course. */
export const courseOf = ({ holds, paths }: Probe): string => `${holds} ${[...paths].join()}`;
