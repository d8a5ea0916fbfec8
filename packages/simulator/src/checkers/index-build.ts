/**
 * A deployment that changes the board's indexes ends as its data requires. Afterwards the indexes in use equal a scan of all
 * posts, and nothing is left of the others. So does every local index of a correct replica, with or without a deployment.
 */
import type { IndexContract, ObjectContract } from "@redoubt/application/internal";
import { canonicalJson, fromUtf8, parseStored } from "@redoubt/shared";
import type { Post } from "../board/contract.ts";
import { boardOf } from "../board/versions.ts";
import { type Checker, type Observation, type Violation, verifiedChanges } from "../observation/observation.ts";

type Objects = ReadonlyMap<string, unknown>;

const recordsOf = (observation: Observation) => verifiedChanges(observation).flatMap(({ record }) => record ?? []);

const objectsOf = (observation: Observation): Objects =>
  new Map(
    recordsOf(observation)
      .flatMap(({ writes }) => writes)
      .map(({ object, bytes }) => [object, JSON.parse(parseStored(bytes).text)]),
  );

export const checkIndexBuild: Checker = (observation) => {
  const { deployment, mayFrame } = observation;
  if (!deployment) return [];
  const { name, outcome, cleanup } = deployment;
  const { first, serving } = deployment.versions;
  // Enough lying processes can make a step fail, as they can any request.
  if (mayFrame && (outcome === "failed" || cleanup === "failed")) return [];
  if (outcome !== (name === "duplicates" ? "duplicates" : "done") || cleanup !== "done")
    return [
      { invariant: "liveness", detail: `the deployment "${name}" ended as ${outcome}, its cleanup as ${cleanup}` },
    ];
  const versions = recordsOf(observation)
    .filter(({ writes }) => writes.length > 0)
    .map(({ ticket }) => ticket.body.applicationVersion);
  const activatedAt = versions.indexOf(serving);
  const type = boardOf(outcome === "done" ? serving : first).contract.objects.post as ObjectContract;
  const flaws = flawsOf(objectsOf(observation), type);
  if (activatedAt >= 0 && versions.includes(first, activatedAt)) flaws.push("the old version wrote after the new");
  return flaws.map((detail) => ({ invariant: "I2", detail }));
};

interface Catalog {
  readonly indexes: readonly { readonly definition: string; readonly prefix: string; readonly after: string | null }[];
}

export const checkLocalIndexes: Checker = (observation) => {
  const { indexRows } = observation;
  if (!indexRows) return [];
  const posts = valuesOf(objectsOf(observation), "post/") as Post[];
  return [...indexRows].flatMap(([server, rows]) => {
    const pages: Objects = new Map([...rows].map(([key, row]) => [key, JSON.parse(fromUtf8(row))]));
    const generation = Math.max(...[...pages.keys()].map((key) => Number.parseInt(key, 10)));
    const { indexes = [] } = (pages.get(`${generation}x`) ?? {}) as Partial<Catalog>;
    return indexes.flatMap(({ definition, prefix, after }) => {
      const { index } = JSON.parse(definition) as { index: IndexContract };
      const totals = [...pages].flatMap(([key, value]) =>
        key.length === prefix.length + 40 && key.startsWith(prefix) ? [value] : [],
      );
      const isRight = after === null && matchesScan(index, posts, entriesOf(pages, prefix), totals);
      return isRight ? [] : { invariant: "I2", detail: `${server}: ${definition} differs from a scan of the posts` };
    });
  });
};

/** The regulator excuses a wrong reply and the audit repairs its cause, which would hide a bug. So neither may happen without damage. */
export function checkIntactIndexes(
  { damagesIndexes }: { readonly damagesIndexes?: boolean },
  { accusations = [] }: Observation,
  counts: Readonly<Record<string, number>>,
): Violation[] {
  if (damagesIndexes) return [];
  const flaws = accusations.flatMap(({ server, detail }) =>
    detail.includes("checks its indexes") ? `${server} gave another result than t+1 replicas` : [],
  );
  if (counts.indexesFound) flaws.push("a replica reported an intact index as damaged");
  return flaws.map((detail) => ({ invariant: "bystander", detail }));
}

const valuesOf = (objects: Objects, prefix: string): unknown[] =>
  [...objects].flatMap(([object, value]) => (object.startsWith(prefix) && value !== null ? [value] : []));

function entriesOf(objects: Objects, prefix: string, id = 0): unknown[] {
  const page = objects.get(prefix + id) as { entries: unknown[]; children?: number[] } | undefined;
  return page?.children?.flatMap((child) => entriesOf(objects, prefix, child)) ?? page?.entries ?? [];
}

const asSet = (items: readonly unknown[]): string => canonicalJson(items.map((item) => canonicalJson(item)).sort());

/** All of the board's indexes order a group by falling rank, and then by key. */
function matchesScan(index: IndexContract, posts: readonly Post[], entries: unknown[], totals: unknown[]): boolean {
  const sorted = posts.toSorted((left, right) => right.rank - left.rank || (left.id < right.id ? -1 : 1));
  const groupOf = ({ author }: Post): string => (index.by.length > 0 ? author : "");
  const groups = [...new Set(sorted.map(groupOf))].sort().map((key) => sorted.filter((post) => groupOf(post) === key));
  const columns = [...index.by, ...index.order.map((field) => field.replace("-", "")), "id"] as (keyof Post)[];
  const totalsOf = (group: Post[]): unknown =>
    index.sum ? [group.length, String(group.reduce((sum, { rank }) => sum + rank, 0))] : group.length;
  return (
    canonicalJson(entries) === canonicalJson(groups.flat().map((post) => columns.map((column) => post[column]))) &&
    asSet(totals) === asSet(index.uncounted ? [] : groups.map(totalsOf))
  );
}

function flawsOf(objects: Objects, { indexes = {}, uniqueNames }: ObjectContract): string[] {
  const posts = valuesOf(objects, "post/") as Post[];
  const holders = `$unique/post.${uniqueNames?.code ?? "code"}/`;
  const inUse = [holders];
  const flaws: string[] = [];
  for (const [name, index] of Object.entries(indexes)) {
    if (index.local) continue;
    const [tree, counts] = [`$index/post.${name}/`, `$count/post.${name}/`];
    inUse.push(tree, counts);
    if (!matchesScan(index, posts, entriesOf(objects, tree), valuesOf(objects, counts)))
      flaws.push(`the index ${name} differs from a scan of the posts`);
  }
  if (asSet(valuesOf(objects, holders)) !== asSet(posts.map(({ id }) => id)))
    flaws.push("the holders of codes differ from a scan of the posts");
  const [left] = [...objects].filter(
    ([object, value]) =>
      /^\$(index|count|unique)\/post\./.test(object) &&
      value !== null &&
      !inUse.some((each) => object.startsWith(each)),
  );
  return left ? [...flaws, `${left[0]} is left of an unused index`] : flaws;
}
