/**
 * A deployment that changes the board's indexes ends as its data requires. Afterwards the indexes in use equal a scan of all
 * posts, and nothing is left of the others.
 */
import { canonicalJson, parseStored } from "@redoubt/shared";
import type { Post } from "../board/contract.ts";
import { BOARD_VERSION, BUILD_NUMBER, boardDeployment } from "../board/versions.ts";
import { type Checker, verifiedChanges } from "../observation/observation.ts";

type Objects = ReadonlyMap<string, unknown>;

export const checkIndexBuild: Checker = (observation) => {
  const { deployment, mayFrame } = observation;
  if (!deployment) return [];
  const { name, outcome, cleanup } = deployment;
  // Enough lying processes can make a step fail, as they can any request.
  if (mayFrame && (outcome === "failed" || cleanup === "failed")) return [];
  if (outcome !== (name === "duplicates" ? "duplicates" : "done") || cleanup !== "done")
    return [
      { invariant: "liveness", detail: `the deployment "${name}" ended as ${outcome}, its cleanup as ${cleanup}` },
    ];
  const records = verifiedChanges(observation).flatMap(({ record }) => record ?? []);
  const written = records.flatMap(({ writes }) => writes);
  const objects = new Map(written.map(({ object, bytes }) => [object, JSON.parse(parseStored(bytes).text) as unknown]));
  const versions = records
    .filter(({ writes }) => writes.length > 0)
    .map(({ ticket }) => ticket.body.applicationVersion);
  const activatedAt = versions.indexOf(boardDeployment(name).serving);
  const flaws = flawsOf(objects, outcome === "done" ? `~${BUILD_NUMBER}` : "");
  if (activatedAt >= 0 && versions.includes(BOARD_VERSION, activatedAt))
    flaws.push("the old version wrote after the new");
  return flaws.map((detail) => ({ invariant: "I2", detail }));
};

const withPrefix = (objects: Objects, prefix: string): [string, unknown][] =>
  [...objects].filter(([object, value]) => object.startsWith(prefix) && value !== null);

function entriesOf(objects: Objects, index: string, id = 0): unknown[] {
  const page = objects.get(`$index/post.${index}/${id}`) as { entries: unknown[]; children?: number[] } | undefined;
  return page?.children?.flatMap((child) => entriesOf(objects, index, child)) ?? page?.entries ?? [];
}

/** `suffix`: of the names in use. */
function flawsOf(objects: Objects, suffix: string): string[] {
  const values = (prefix: string): unknown[] => withPrefix(objects, prefix).map(([, value]) => value);
  const posts = (values("post/") as Post[]).sort(
    (left, right) => right.rank - left.rank || (left.id < right.id ? -1 : 1),
  );
  const groups = [...new Set(posts.map(({ author }) => author))]
    .sort()
    .map((author) => posts.filter((post) => post.author === author));
  const totalsOf = (group: Post[]): unknown =>
    suffix === "" ? group.length : [group.length, String(group.reduce((sum, { rank }) => sum + rank, 0))];
  const asSet = (items: readonly unknown[]): string[] => items.map((item) => canonicalJson(item)).sort();
  const unused = ["$index/post.", "$count/post.", "$unique/post."]
    .flatMap((prefix) => withPrefix(objects, prefix).map(([object]) => object))
    .filter((object) => object.includes("~") !== (suffix !== ""));
  const compared: Record<string, readonly [found: unknown, expected: unknown]> = {
    "the index all": [entriesOf(objects, `all${suffix}`), posts.map(({ rank, id }) => [rank, id])],
    "the index byAuthor": [
      entriesOf(objects, `byAuthor${suffix}`),
      groups.flat().map(({ author, rank, id }) => [author, rank, id]),
    ],
    "the count": [values(`$count/post.all${suffix}/`), posts.length > 0 ? [posts.length] : []],
    "the totals by author": [asSet(values(`$count/post.byAuthor${suffix}/`)), asSet(groups.map(totalsOf))],
    "the holders of codes": [asSet(values(`$unique/post.code${suffix}/`)), asSet(posts.map(({ id }) => id))],
    "what is left of unused indexes": [unused, []],
  };
  return Object.entries(compared)
    .filter(([, [found, expected]]) => canonicalJson(found) !== canonicalJson(expected))
    .map(([what]) => `${what} differs from a scan of the posts`);
}
