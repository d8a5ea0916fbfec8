/** Later versions of the inventory, as edits of its first one. */
import { join } from "node:path";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import type { Edit } from "./application-folders.ts";

export const INVENTORY = join(projectRoot, "e2e", "applications", "inventory");

export const INDEXED: Edit[] = [
  {
    file: "contract.ts",
    from: "deletable: true",
    to: 'deletable: true, unique: [["code"]], indexes: { shelved: { by: ["shelf"], order: ["price"], sum: ["price"] } }',
  },
  {
    file: "contract.ts",
    from: "    remove: {",
    to: `    list: {
      title: "List", readOnly: true, input: z.object({ shelf: text, after: z.string().optional() }), output: z.unknown(),
      access: [
        { query: "item", where: { shelf: "{shelf}" }, limit: 500, after: "{after}", count: true, sum: ["price"], as: "page" },
        { find: "item", where: { code: "{page[].code}" }, as: "holders" },
      ],
    },
    remove: {`,
  },
  {
    file: "acceptance.ts",
    from: "  remove: {",
    to: `  list: { reply: ({ data: { page, holders } }) => ({ items: [...page], held: holders.length, count: page.count, sums: page.sums, next: page.next }) },
  remove: {`,
  },
];
/** Also renames the first shelf. */
export const UPGRADED: Edit[] = [
  ...INDEXED,
  { file: "contract.ts", from: "schema: item,", to: "schema: item, version: 2," },
  ...(["execution.ts", "acceptance.ts"] as const).map((file) => ({
    file,
    from: "export default",
    to: 'export const upgrades = { item: { 2: (item) => ({ ...item, shelf: item.shelf === "shelf-0" ? "front" : item.shelf }) } };\nexport default',
  })),
];

/** Adds a write that queries the index, so that its pages have to be objects. */
export const QUERIED_BY_WRITE: Edit[] = [
  {
    file: "contract.ts",
    from: "    remove: {",
    to: `    sell: {
      title: "Sell the cheapest", input: z.object({ shelf: text }), output: z.unknown(),
      access: [{ query: "item", where: { shelf: "{shelf}" }, limit: 1, mode: "delete", as: "sold" }],
    },
    remove: {`,
  },
  {
    file: "acceptance.ts",
    from: "  remove: {",
    to: `  sell: {
    change: ({ data }) => Object.fromEntries([...data.sold].map(({ id }) => ["item/" + id, null])),
    reply: ({ data }) => [...data.sold].map(({ id }) => id),
  },
  remove: {`,
  },
];
