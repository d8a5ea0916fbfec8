/**
 * npm's `prepare` script: builds the package's contents when npm installs from a clone (`npm install git+file:///…`). A
 * developer's own `npm install` does not run it (`ignore-scripts` in .npmrc).
 */
import { requireNode } from "../setup/node-version.mjs";

requireNode();
const [{ prepare }, { projectRoot }, { assemble }] = await Promise.all([
  import("../setup/prepare.mjs"),
  import("../setup/workspaces.mjs"),
  import("./assemble.mjs"),
]);
await prepare(projectRoot, "all");
await assemble(projectRoot, `${projectRoot}/dist`);
