import { defineConfig } from "vitest/config";
import { projectRoot as root } from "../tooling/setup/workspaces.mjs";
import { allParts } from "../tooling/test/parts.mjs";

/** Each part is a project. They run the built product, one file at a time. */
const projects = allParts
  .filter(({ e2e }) => e2e)
  .map(({ name, e2e, env }) => ({
    root,
    resolve: { conditions: ["source"] },
    ssr: { resolve: { conditions: ["source", "node", "default"] } },
    test: {
      name,
      env,
      include: [`e2e/${e2e}.e2e.ts`, `e2e/${e2e}/*.e2e.ts`],
      fileParallelism: false,
      // Every wait in these tests has its own timeout, and tooling/test/run.mjs limits each part.
      testTimeout: 0,
      hookTimeout: 0,
      disableConsoleIntercept: true,
    },
  }));

export default defineConfig({
  root,
  test: { projects, fileParallelism: false, reporters: ["verbose"], hideSkippedTests: true },
});
