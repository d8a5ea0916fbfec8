/** Items without any index. The test of index builds derives its later versions from this one. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

const text = z.string().regex(/^[a-z0-9-]{1,30}$/);
const item = z.strictObject({ id: text, code: text, shelf: text, price: z.int() });

export default defineContract({
  name: "inventory",
  title: "Inventory",
  version: 1,
  derived: true,
  objects: { item: { key: "{id}", schema: item, deletable: true } },
  operations: {
    put: {
      title: "Store items",
      deadlineMs: 10_000,
      input: z.object({ items: z.array(item).max(500) }),
      output: z.null(),
      access: [{ object: "item/{items[].id}", mode: "upsert" }],
    },
    remove: {
      title: "Remove {id}",
      input: z.object({ id: text }),
      output: z.null(),
      access: [{ object: "item/{id}", mode: "delete" }],
    },
  },
});
