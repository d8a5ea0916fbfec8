/**
 * examples/conduit on a real cluster, used the way RealWorld's clients use it. CONDUIT_OPENAPI may name the RealWorld project's OpenAPI
 * document, which is not part of this repository.
 */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { after, check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { projectRoot } from "../cluster/place.mjs";
import { checkAccounts } from "./accounts.mjs";
import { Api } from "./api.mjs";
import { checkArticles } from "./articles.mjs";
import { checkBrowser } from "./browser.mjs";
import { ApiDescription } from "./description.mjs";
import { checkLists } from "./lists.mjs";
import { checkBackup, checkDataFolder } from "./passwords.mjs";

const specFile = process.env.CONDUIT_OPENAPI || undefined;
const specification = specFile === undefined ? undefined : ApiDescription.fromFile(specFile);
if (!specification)
  process.stdout.write("# CONDUIT_OPENAPI is not set: replies are validated against the cluster's openapi.json only\n");

const cluster = useCluster(["--app", join(projectRoot, "examples", "conduit"), "--production"]);
const { place, caller } = cluster;
const descriptions = specification ? [specification] : [];
const api = new Api(caller, descriptions);
/** @type {ApiDescription} */
let own;
beforeAll(async () => {
  own = await ApiDescription.fromCluster(caller.url);
  descriptions.unshift(own);
});

/** @param {ApiDescription} description */
function assertCovered({ operations }) {
  assert.ok(operations.length > 0);
  assert.deepEqual(
    operations.filter((operation) => !api.succeeded.has(operation)),
    [],
  );
  return `${operations.length} operations, ${api.validated} replies validated`;
}

checkFirstStart(cluster);
const used = after([...checkArticles(api), ...checkAccounts(api), ...checkLists(api), checkBrowser(api)]);
check("every operation in the cluster's openapi.json succeeded at least once", [used], async () => assertCovered(own));
if (specification)
  check(`every operation in ${specification.name} succeeded at least once`, [used], async () =>
    assertCovered(specification),
  );
checkBackup(place, api, used);
const stopped = checkShutdown(cluster);
checkDataFolder(place, [used, after([stopped])]);
