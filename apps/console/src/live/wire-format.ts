/**
 * The wire format of calls to the manager: the subset of superjson that pages need, which is JSON plus the positions of
 * `undefined` values. The library itself supports much more, and would add 4 KB to every page.
 */

/** Either this value's kind, or the marks of nested values by path. */
type Marks = readonly [kind: string] | { readonly [path: string]: Marks };

interface Written {
  readonly json: unknown;
  readonly meta?: { readonly values?: Marks };
}

export const wireFormat = {
  serialize: (input: unknown): Written => ({ json: input }),
  deserialize({ json, meta }: Written): unknown {
    const whole = { json };
    if (meta?.values !== undefined) restore(whole, "json", meta.values);
    return whole.json;
  },
};

function restore(holder: object, name: string, marks: Marks): void {
  const values = holder as Record<string, unknown>;
  if (isKind(marks)) {
    if (marks[0] !== "undefined") throw new Error(`the manager answers with a ${marks[0]}, expected JSON`);
    values[name] = undefined;
    return;
  }
  for (const [path, further] of Object.entries(marks)) {
    const names = namesIn(path);
    const last = names.pop() ?? "";
    restore(
      names.reduce((value, each) => value[each] as Record<string, unknown>, values[name] as Record<string, unknown>),
      last,
      further,
    );
  }
}

const isKind = (marks: Marks): marks is readonly [kind: string] => Array.isArray(marks);

/** Splits a path at dots; dots and backslashes within a name are escaped with a backslash. */
const namesIn = (path: string): string[] =>
  path.replace(/\\(.)|\./g, (_, escaped: string | undefined) => escaped ?? "\0").split("\0");
