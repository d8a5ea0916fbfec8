/**
 * examples/conduit on a real cluster, used the way RealWorld's clients use it.
 * Called with `--data <empty folder> --port-base <number> [--spec FILE] [--json]`. FILE, or the variable CONDUIT_OPENAPI, is the
 * RealWorld project's OpenAPI document, which is not part of this repository.
 */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { projectRoot, readFlags } from "../cluster/place.mjs";
import { runSession } from "../cluster/session.mjs";
import { checkAccounts } from "./accounts.mjs";
import { Api } from "./api.mjs";
import { checkArticles } from "./articles.mjs";
import { checkBrowser } from "./browser.mjs";
import { ApiDescription } from "./description.mjs";
import { checkLists } from "./lists.mjs";
import { checkBackup, checkDataFolder } from "./passwords.mjs";

const specFile = readFlags().spec ?? (process.env.CONDUIT_OPENAPI || undefined);
const specification = specFile === undefined ? undefined : ApiDescription.fromFile(specFile);
if (!specification)
  process.stdout.write(
    "# no --spec or CONDUIT_OPENAPI: replies are validated against the cluster's openapi.json only\n",
  );

await runSession(
  ["--app", join(projectRoot, "examples", "conduit"), "--production"],
  async ({ checks, place, caller }) => {
    const own = await ApiDescription.fromCluster(caller.url);
    const descriptions = specification ? [own, specification] : [own];
    const api = new Api(caller.url, descriptions);
    await checkArticles(checks, api);
    await checkAccounts(checks, api);
    await checkLists(checks, api);
    await checkBrowser(checks, api);
    for (const { name, operations } of descriptions)
      await checks.check(`every operation of ${name} succeeded at least once`, async () => {
        assert.ok(operations.length > 0);
        assert.deepEqual(
          operations.filter((operation) => !api.succeeded.has(operation)),
          [],
        );
        return `${operations.length} operations, ${api.validated} replies validated`;
      });
    await checkBackup(checks, place, api);
  },
  ({ checks, place }) => checkDataFolder(checks, place),
);
