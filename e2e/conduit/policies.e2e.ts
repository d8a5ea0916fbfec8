/** Conduit with holes in its own code, on a real cluster: a policy finds their use in the history, and then stops them. */
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import type { Json } from "../harness/http.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";
import { Api } from "./api.ts";

const LIMIT_MS = 60_000;
const EXPLOITS_PER_SECOND = 20;
const ATTACK_SECONDS = 20;
const folders = new ApplicationFolders(join(projectRoot, "examples", "conduit"));
afterAll(() => folders.remove());

const inAcceptance = (from: string, to: string): Edit => ({ file: "acceptance.ts", from, to });
const HOLES: Edit[] = [
  inAcceptance("data.post.author === user", "data.post.author !== null"),
  // The reply to somebody else's edit shows the author.
  { file: "contract.ts", from: '{ ...postBody, mode: "write" }', to: '{ ...postBody, mode: "write" }, postAuthor' },
  // A derived read shows a record that only its owner may read.
  { file: "contract.ts", from: "access: [viewer, person],", to: "access: [viewer, { ...person, internal: false }]," },
];
const OPEN_POLICIES: Edit[] = [
  inAcceptance(
    "  register: {",
    '  $policies: { user: "open", article: "open", body: "open", favorite: "open", comment: "open" }, register: {',
  ),
  ...["linked: true, lookups", "      lookups,", "comment, lookups"].map(
    (from): Edit => ({ file: "contract.ts", from, to: from.replace("lookups", "lookups: {}") }),
  ),
];
const REPORTING = ["user", "article", "body"].map((type) =>
  inAcceptance(`    ${type}: {\n`, `    ${type}: { mode: "report",\n`),
);

const cluster = useCluster(["--app", folders.make(1, [...HOLES, ...OPEN_POLICIES]), "--production"]);
const api = new Api(cluster.caller, []);
const ARTICLE = { title: "Mine", description: "", body: "Original" };
const deface = (slug: string, as: { token: string }) =>
  api.send("PUT /articles/{slug}", { path: { slug }, body: { article: { body: "Defaced" } }, as });
const bodyOf = async (slug: string) => (await api.expect(200, "GET /articles/{slug}", { path: { slug } })).article.body;

const exploited = step(async () => {
  const [ada, eve] = [await api.register("ada"), await api.register("eve")];
  const publish = async (): Promise<string> =>
    (await api.expect(201, "POST /articles", { body: { article: ARTICLE }, as: ada })).article.slug;
  const [slug, other] = [await publish(), await publish()];
  await api.expect(200, "PUT /articles/{slug}", { path: { slug: other }, body: { article: { body: "Own" } }, as: ada });
  await api.expect(200, "POST /articles/{slug}/favorite", { path: { slug: other }, as: eve });
  expect((await deface(slug, eve)).status).toBe(200);
  return { ada, eve, slug, other };
});

const reported = check("a policy that only reports opens incidents, and stops nothing", [exploited], async () => {
  const { eve, other } = await exploited();
  const folder = folders.make(2, [...HOLES, ...REPORTING]);
  const { unchecked } = await cluster.redoubt("app", "check", folder);
  expect(unchecked.types).toEqual(["article", "body", "user"]);
  await cluster.redoubt("app", "deploy", folder, "--trial", "0");
  await api.expect(200, "GET /profiles/{username}", { path: { username: "ada" }, as: eve });
  await api.expect(204, "DELETE /articles/{slug}", { path: { slug: other }, as: eve });
  await until("both rules have an incident", LIMIT_MS, async () => {
    const text = JSON.stringify(await cluster.incidents());
    return text.includes("user.read") && text.includes("article.delete");
  });
});

const repaired = check("the history shows who used the hole, and a repair undoes it", [reported], async () => {
  const { slug, other } = await exploited();
  await cluster.redoubt("app", "deploy", folders.make(3, HOLES));
  const { code, value } = await cluster.attempt("history", "check");
  expect([code, value.counts.unjudged, ...value.failed.map(({ detail }: Json) => detail)]).toEqual([
    1,
    0,
    expect.stringMatching(/^user:\w+ may not change article\/\w+ \(policy article.change\); it changes \w+(, \w+)*$/),
    expect.stringMatching(/^user:\w+ may not delete article\/\w+ \(policy article.delete\)$/),
  ]);
  const plan = await cluster.redoubt("repair", "plan", "--check", value.id);
  await cluster.redoubt("repair", "apply", String(plan.id), "--reason", "a test");
  expect([await bodyOf(slug), await bodyOf(other)]).toEqual(["Original", "Own"]);
});

const stopped = check(
  "20 exploits a second are refused during the trial, and cost nobody anything",
  [repaired],
  async () => {
    const { ada, eve, slug } = await exploited();
    const attackers = [eve, ...(await Promise.all(["mallory", "trudy", "oscar"].map((name) => api.register(name))))];
    const { current } = await cluster.redoubt("app", "versions");
    const exploits: Promise<{ status: number }>[] = [];
    const honest: Promise<{ status: number }>[] = [];
    const startedAt = performance.now();
    for (let at = 0; at < EXPLOITS_PER_SECOND * ATTACK_SECONDS; at++) {
      await pause(startedAt + (1_000 * at) / EXPLOITS_PER_SECOND - performance.now());
      const as = attackers[at % attackers.length] ?? eve;
      const profile = { path: { username: "ada" } };
      exploits.push(at % 5 === 0 ? api.send("GET /profiles/{username}", { ...profile, as }) : deface(slug, as));
      if (at % 4 > 0) continue;
      const edit = { path: { slug }, body: { article: { description: `Edit ${at}` } }, as: ada };
      honest.push(
        api.send("PUT /articles/{slug}", edit),
        api.send("GET /profiles/{username}", { ...profile, as: ada }),
      );
    }
    const statusesOf = async (sent: typeof honest) => [
      ...new Set((await Promise.all(sent)).map(({ status }) => status)),
    ];
    expect([await statusesOf(exploits), await statusesOf(honest)]).toEqual([[404, 403], [200]]);
    expect(await bodyOf(slug)).toBe("Original");
    expect((await cluster.redoubt("app", "versions")).current).toBe(current);
    const costs = ["server.discarded", "host.blocked", "breaker.changed", "signature.learned"];
    expect((await cluster.events()).filter(({ kind }) => costs.includes(kind))).toEqual([]);
    return `${exploits.length} exploits, ${honest.length} honest requests`;
  },
);

check("a review names the policy, the caller and the object", [stopped], async () => {
  const listed: Json[] = await cluster.quarantine();
  const { requestId } = listed.find(({ operation }) => operation === "update-article") ?? {};
  const shown = JSON.stringify(await cluster.redoubt("quarantine", "show", requestId));
  expect(shown).toMatch(/user:\w+ may not change article\/\w+ \(policy article.change\)/);
  expect(shown).toContain('"finding":"violation"');
});

check("requests for an unreadable profile are counted, and not quarantined", [stopped], async () => {
  const total = Math.ceil((EXPLOITS_PER_SECOND * ATTACK_SECONDS) / 5);
  await expect
    .poll(async () => (await cluster.redoubt("request", "conflicts")).counts)
    .toContainEqual(expect.objectContaining({ operation: "profile", kind: "unreadable", objectType: "user", total }));
  expect((await cluster.quarantine()).map(({ operation }: Json) => operation)).not.toContain("profile");
});

check("a rollback to policies that only report needs consent, which is audited", [stopped], async () => {
  await expect(cluster.redoubt("app", "rollback", "--accept", "policy:user")).rejects.toThrow(
    "--accept policy:article",
  );
  await cluster.redoubt("app", "rollback", "--accept", "policy:user,policy:article,policy:body");
  expect(JSON.stringify(await cluster.redoubt("audit", "list"))).toContain("accepting policy:user, policy:article");
});
