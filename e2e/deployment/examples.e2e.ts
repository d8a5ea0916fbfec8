/** The examples of an earlier release deploy with the required edits, and today's take over their data. It needs this repository's history. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders } from "../applications/application-folders.ts";
import type { Cluster } from "../harness/cluster.ts";
import { callUntilAnswered } from "../harness/http.ts";
import { check, scratch, step, useCluster } from "../harness/suite.ts";

const RELEASE = "740c09da";

const open = (...names: string[]): string => JSON.stringify(Object.fromEntries(names.map((name) => [name, "open"])));
const ROUTINES = /^export default defineAcceptance.*$/m;
const EDITS: readonly (readonly [file: string, from: string | RegExp, to: string])[] = [
  ["conduit/contract.ts", "limit: 500,", "$& truncate: true,"],
  ["conduit/acceptance.ts", ROUTINES, `$& $effects: ${open("purge")},`],
  ["conduit/acceptance.ts", ROUTINES, `$& $policies: ${open("user", "article", "body", "favorite", "comment")},`],
  ["billing/acceptance.ts", ROUTINES, `$& $effects: ${open("charge")},`],
  ["billing/acceptance.ts", ROUTINES, `$& $policies: ${open("user", "tenant", "member", "invoice")},`],
];

const earlier = step(async () => {
  const input = execFileSync("git", ["archive", RELEASE, "examples"], { cwd: projectRoot, maxBuffer: 2 ** 26 });
  execFileSync("tar", ["-x", "--exclude=tsconfig.json", "-C", scratch.data], { input });
  for (const [file, from, to] of EDITS) {
    const path = join(scratch.data, "examples", file);
    writeFileSync(path, readFileSync(path, "utf8").replace(from, to));
  }
  return join(scratch.data, "examples");
});
const current = (name: string): string => join(projectRoot, "examples", name);
const useEarlier = (name: string) =>
  useCluster(async () => ["--app", join(await earlier(), name), "--production"], name);

const callsTo =
  ({ caller }: Cluster) =>
  async (key: string | undefined, operation: string, input: object, status = 200) => {
    const reply = await callUntilAnswered({ url: caller.url, key: key as string }, operation, input);
    expect(reply.status, reply.text).toBe(status);
    return reply.json;
  };

describe("Conduit", () => {
  const cluster = useEarlier("conduit");
  const run = callsTo(cluster);
  const folders = new ApplicationFolders(current("conduit"));
  afterAll(() => folders.remove());

  const published = step(async () => {
    const register = async (username: string): Promise<string> => {
      const user = { username, email: `${username}@example.org`, password: randomUUID() };
      return (await run(undefined, "register", { user })).user.token;
    };
    const [ada, bob] = [await register("ada"), await register("bob")];
    const { slug } = (await run(ada, "publish", { article: { title: "Old", description: "", body: "Text" } })).article;
    await run(bob, "follow", { username: "ada" });
    await run(bob, "favorite", { slug });
    await run(bob, "add-comment", { slug, comment: { body: "Nice" } });
    return { ada, bob, slug };
  });

  const upgraded = check("today's version serves the earlier one's data, and accepts its history", async () => {
    const { ada, bob, slug } = await published();
    const feed = await run(bob, "feed", {});
    await cluster.redoubt("app", "deploy", current("conduit"));
    expect(await run(bob, "feed", {})).toEqual(feed);
    await run(bob, "update-article", { slug, article: { body: "Mine" } }, 403);
    await run(ada, "update-article", { slug, article: { body: "New" } });
    expect((await run(bob, "unfavorite", { slug })).article).toMatchObject({ body: "New", favoritesCount: 0 });
    expect((await cluster.redoubt("history", "check")).failed).toEqual([]);
  });

  check("an optional field is deployed without a migration, and rolled back", [upgraded], async () => {
    const { ada, bob, slug } = await published();
    const withSubtitle = (version: number, schema: string) =>
      folders.make(version, [
        {
          file: "contract.ts",
          from: "const summary = {",
          to: `const subtitle = ${schema};\nconst summary = { subtitle,`,
        },
        { file: "contract.ts", from: "body }).partial()", to: "body, subtitle }).partial()" },
      ]);
    await cluster.redoubt("app", "deploy", withSubtitle(4, "z.string().optional()"));
    expect((await run(ada, "update-article", { slug, article: { subtitle: "More" } })).article.subtitle).toBe("More");
    await cluster.redoubt("app", "rollback");
    await expect(cluster.redoubt("app", "deploy", withSubtitle(5, "z.int().optional()"))).rejects.toThrow(
      "with the field subtitle",
    );
    expect((await run(bob, "favorite", { slug })).article.favoritesCount).toBe(1);
  });
});

describe("billing", () => {
  const cluster = useEarlier("billing");
  const run = callsTo(cluster);

  check("today's version serves the earlier one's data, and accepts its history", async () => {
    const register = (email: string) => run(undefined, "register", { email, password: randomUUID() });
    const [sam, ada] = [await register("sam@example.org"), await register("ada@example.org")];
    const { id: tenant } = await run(sam.token, "create-tenant", { name: "Acme" });
    await run(sam.token, "add-member", { tenant, email: ada.email, role: "customer" });
    const invoice = await run(sam.token, "issue", { tenant, customer: ada.id, number: "1", amount: 500 });
    await cluster.redoubt("app", "deploy", current("billing"));
    expect((await run(sam.token, "list", { tenant })).invoices).toEqual([invoice]);
    await run(ada.token, "list", { tenant }, 403);
    expect((await run(ada.token, "pay", { tenant, id: invoice.id, card: "pm_card_visa" })).status).toBe("charging");
    expect((await cluster.redoubt("history", "check")).failed).toEqual([]);
  });
});
