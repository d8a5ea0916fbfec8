/**
 * A copy of examples/conduit with one more operation, which stores many articles in one request. It leaves the same objects
 * and indexes as publishing them one by one, which would take an hour for 100 000.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const CONDUIT = fileURLToPath(new URL("../examples/conduit", import.meta.url));
export const IMPORT_MAX = 50;

const STORED = `({ id, author: user, slug: slugOf(title, id), title, description, tagList: [...tagList].sort(),
  createdAt: timeOf(now), updatedAt: timeOf(now), favoritesCount: 0 })`;

/** By file: the line after which the operation is added, and its text. */
const ADDITIONS = {
  "contract.ts": [
    "  operations: {\n",
    `import: {
      title: "Import articles",
      allow: signedIn,
      input: z.object({ articles: z.array(z.object({ id: z.string().max(64), title, description, body, tagList })).max(${IMPORT_MAX}) }),
      output: z.object({ slugs: z.array(slug) }),
      access: [{ object: "article/{articles[].id}", mode: "create" }, { object: "body/{articles[].id}", mode: "create" }],
      deadlineMs: 10_000,
    },`,
  ],
  "acceptance.ts": [
    "export default defineAcceptance<Conduit>({\n",
    `import: {
      change: ({ input, user, now }) => Object.fromEntries(input.articles.flatMap(
        ({ id, title, description, body, tagList }) => [[\`body/\${id}\`, body], [\`article/\${id}\`, ${STORED}]])),
      reply: ({ input }) => ({ slugs: input.articles.map(({ id, title }) => slugOf(title, id)) }),
    },`,
  ],
};

/** @param {string} folder is created */
export function writeConduitWithImport(folder) {
  mkdirSync(folder, { recursive: true });
  for (const [file, [line = "", addition]] of Object.entries(ADDITIONS)) {
    const [before, after, ...more] = readFileSync(join(CONDUIT, file), "utf8").split(line);
    if (after === undefined || more.length > 0) throw new Error(`${file}: one line "${line.trim()}" expected`);
    writeFileSync(join(folder, file), `${before}${line}${addition}\n${after}`);
  }
}
