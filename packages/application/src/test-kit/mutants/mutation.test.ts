import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { attackFolder } from "../attack/folder.ts";

const FILES = {
  "contract.ts": `
    import { defineContract } from "redoubt/application";
    import { z } from "zod";
    const operation = { title: "Store", input: z.object({}), output: z.null(), access: [{ object: "fee/{$new}", mode: "create" }] };
    export default defineContract({
      name: "fees", title: "Fees", version: 1, derived: true,
      objects: { fee: { key: "{id}", schema: z.int(), linked: true } },
      operations: { strict: operation, lax: operation },
    });`,
  "execution.ts": `
    const BASE = await Promise.resolve(100);
    let cached;
    function compute() {
      if (BASE === 5) Object.prototype.extra = BASE;
      let sum = 0;
      while (sum < 20) sum += 10;
      return BASE + sum + ({}.extra ?? 0);
    }
    const fee = () => (cached ??= compute());
    const unused = () => 77;
    export default {
      strict: (tx, _, context) => tx.create("fee/" + context.newId(), fee() * 3),
      lax: (tx, _, context) => tx.create("fee/" + context.newId(), Math.min(fee(), 900)),
    };`,
  "acceptance.ts": `
    import { resultsIn } from "redoubt/application";
    export default {
      strict: { accept: resultsIn(({ newId }) => ({ ["fee/" + newId()]: 360 })), reply: () => null },
      lax: { accept: () => undefined, reply: () => null },
    };`,
};

test("mutants share a thread and a build, and each has the fate that it has alone", { timeout: 120_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-mutants-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  const { mutants } = await attackFolder(folder, { cases: 4 });
  expect(Object.fromEntries((mutants ?? []).map(({ what, fate }) => [what, fate]))).toMatchObject({
    "101 instead of 100": "survived",
    // The other operation has filled the cache before.
    "11 instead of 10": "survived",
    "-= instead of +=": "crashed",
    "4 instead of 3": "caught",
    "78 instead of 77": "equivalent",
    "always BASE === 5": "survived",
    // It runs after the one that pollutes the prototype.
    "901 instead of 900": "equivalent",
  });
});
