import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { writePrivate } from "../../../node-agent/fetched-files.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { secondManagerHostProblem } from "../../../runtime/databases.ts";
import { filesFor } from "./host-files.ts";

const OF_MANAGERS = ["ca/key.pem", "cluster.json", "secrets/admin-token", "secrets/auth-secret", "secrets/user-key"];

function firstHost(databases: Record<string, string>) {
  const scratch = testFolder();
  const data = scratch;
  for (const path of [...OF_MANAGERS, "secrets/console-first-admin.json"]) writePrivate(join(data, path), path);
  writePrivate(join(data, "secrets/databases.json"), JSON.stringify(databases));
  const pathsFor = (component: Parameters<typeof filesFor>[1][number]["component"]): string[] =>
    Object.keys(
      filesFor({ data, cluster: {} as ClusterFile, isJoined: false }, [{ server: `${component}-2`, component }]),
    ).sort();
  return { data, pathsFor };
}

test("only a host that runs a manager gets the authority and the managers' database", () => {
  const { data, pathsFor } = firstHost({ manager: "postgresql://db/manager", auth: "postgresql://db/auth" });
  expect(secondManagerHostProblem(data)).toBeUndefined();
  expect(pathsFor("configuration-manager")).toEqual([...OF_MANAGERS, "secrets/databases.json"].sort());
  expect(pathsFor("traffic-regulator")).toEqual(["secrets/user-key"]);
  expect([...pathsFor("state-master"), ...pathsFor("execution-server")]).toEqual([]);
});

test("a second manager host is refused while a database is bundled, and the reason names it", () => {
  const { data, pathsFor } = firstHost({ manager: "postgresql://db/manager" });
  expect(secondManagerHostProblem(data)).toMatch(/bundled database for auth\. Set REDOUBT_DATABASE_URL_AUTH /);
  expect(pathsFor("configuration-manager")).not.toContain("ca/key.pem");
});
