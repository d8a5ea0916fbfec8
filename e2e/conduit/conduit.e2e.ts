/**
 * examples/conduit on a real cluster, used the way RealWorld's clients use it. CONDUIT_OPENAPI may name the RealWorld project's OpenAPI
 * document, which is not part of this repository.
 */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { after, check, checkShutdown, useCluster } from "../harness/suite.ts";
import { checkAccounts } from "./accounts.ts";
import { Api } from "./api.ts";
import { checkArticles } from "./articles.ts";
import { checkBrowser } from "./browser.ts";
import { ApiDescription } from "./description.ts";
import { checkLists } from "./lists.ts";
import { checkBackup, checkDataFolder } from "./passwords.ts";

const specFile = process.env.CONDUIT_OPENAPI || undefined;
const specification = specFile === undefined ? undefined : ApiDescription.fromFile(specFile);
if (!specification)
  process.stdout.write("# CONDUIT_OPENAPI is not set: replies are validated against the cluster's openapi.json only\n");

const cluster = useCluster(["--app", join(projectRoot, "examples", "conduit"), "--production"]);
const { caller } = cluster;
const descriptions = specification ? [specification] : [];
const api = new Api(caller, descriptions);
let own: ApiDescription;
beforeAll(async () => {
  own = await ApiDescription.fromCluster(caller.url);
  descriptions.unshift(own);
});

function assertCovered({ operations }: ApiDescription) {
  assert.ok(operations.length > 0);
  expect(operations.filter((operation) => !api.succeeded.has(operation))).toStrictEqual([]);
  return `${operations.length} operations, ${api.validated} replies validated`;
}

const used = after([...checkArticles(api), ...checkAccounts(api), ...checkLists(api), checkBrowser(api)]);
check("every operation in the cluster's openapi.json succeeded at least once", [used], async () => assertCovered(own));
if (specification)
  check(`every operation in ${specification.name} succeeded at least once`, [used], async () =>
    assertCovered(specification),
  );
checkBackup(cluster, api, used);
const stopped = checkShutdown(cluster);
checkDataFolder(cluster, [used, after([stopped])]);
