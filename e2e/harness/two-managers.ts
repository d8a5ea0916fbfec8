/** Two managers' hosts, as folders on loopback addresses, with their databases on Debian's PostgreSQL. */
import { strict as assert } from "node:assert";
import { afterAll } from "vitest";
import { startDebianPostgres } from "../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { useStoppedCluster } from "./suite.ts";
import { until } from "./wait.ts";

const DEGREES = ["configuration-manager=2", "state-master=1", "state-replica=1", "execution-server=1"];

export async function useTwoManagers(addresses: { first: string; second: string }) {
  const postgres = (await startDebianPostgres()) ?? assert.fail("this test needs Debian's package postgresql");
  afterAll(() => postgres.stop());
  const [first, second] = [useStoppedCluster("manager-1"), useStoppedCluster("manager-2")];
  const startBoth = async (flags: string[], secondRoles = "manager,regulator,master,replica,execution") => {
    const environment = {
      REDOUBT_DATABASE_URL_MANAGER: await postgres.create("manager"),
      REDOUBT_DATABASE_URL_AUTH: await postgres.create("auth"),
    };
    const degrees = DEGREES.flatMap((degree) => ["--degree", degree]);
    await first
      .with({ environment })
      .start(["--address", addresses.first, "--expect-nodes", "2", ...degrees, ...flags]);
    await second.redoubt(...(await first.invite("second", "--roles", secondRoles)), "--address", addresses.second);
    await first.healthy(180_000);
    const hasBackup = async () => (await first.status()).degrees["configuration-manager"].faultsToleratedNow === 1;
    await until("a backup manager", 60_000, hasBackup);
  };
  return { first, second, postgres, startBoth };
}
