/** The `redoubt` command: queries print one line of JSON, and changes are complete when the command returns. */
import { expect } from "vitest";
import { call } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";

/** @param transferId gives the ID of a request that was answered */
export function checkCommands(cluster: LocalCluster, transferId: () => Promise<string>, attacked: Need) {
  const queries = (requestId: string) => [
    ["node", "agent", "list"],
    ["client", "list"],
    ["quarantine", "list"],
    ["block"],
    ["signature"],
    ["incident", "list"],
    ["request", "list", "L1"],
    ["request", "list", "L2", "--limit", "5"],
    ["request", "list", "L3"],
    ["request", "show", requestId],
    ["request", "show", requestId.slice(0, 16)],
    ["state", "list"],
    ["state", "list", "account/1", "--limit", "3"],
    ["state", "list", "--request", requestId],
    ["state", "list", "--server", "execution-server-1", "--since", "2020-01-01T00:00Z"],
    ["state", "placement"],
    ["state", "master", "list"],
    ["degree", "show"],
    ["audit", "verify"],
    ["audit", "list", "--limit", "3"],
    ["audit", "export", "--action", "client"],
    ["user", "list"],
    ["test", "drill", "list"],
  ];
  check("every query command prints one line of JSON", async () => {
    const reads = queries(await transferId());
    for (const args of reads) await cluster.redoubt(...args);
    return `${reads.length} commands`;
  });
  check("quarantine show prints the evidence", [attacked], async () => {
    const [{ requestId: quarantined }] = await cluster.redoubt("quarantine", "list");
    const value = await cluster.redoubt("quarantine", "show", quarantined);
    expect(value.requestId).toBe(quarantined);
    expect(value.verdict.sentence).not.toBe("");
    expect(value.replay, "a shadow run is shown").not.toBe(null);
  });
  check("after a key rotation the old key works only if it was kept", async () => {
    const url = `http://127.0.0.1:${cluster.portBase}`;
    const statusWith = async (key: string) => (await call({ url, key }, "balance", { customer: 7 })).status;
    const { key: first } = await cluster.redoubt("client", "add", "rotating");
    const { key: second } = await cluster.redoubt("client", "rotate", "rotating", "--keep", "1h");
    expect([await statusWith(first), await statusWith(second)]).toStrictEqual([200, 200]);
    const { key: third } = await cluster.redoubt("client", "rotate", "rotating");
    const all = await Promise.all([first, second, third].map(statusWith));
    expect(all).toStrictEqual([401, 401, 200]);
  });
  check("a usage error exits with 2, a refusal with 1", async () => {
    expect((await cluster.command(["status", "--no-such-flag"])).code).toBe(2);
    expect((await cluster.command(["test", "drill", "Z1"])).code).toBe(2);
    await cluster.with({ data: `${cluster.data}/nowhere` }).refusal("status");
    await cluster.refusal("up", "--detach", "--port-base", String(cluster.portBase));
  });
  const checkDegree = (count: number, needs: Need[]) =>
    check(`degree apply execution-server --count ${count} waits for the servers`, needs, async () => {
      const args = ["degree", "apply", "execution-server", "--count", String(count)];
      const { seconds } = await cluster.timed(...args);
      const state = await cluster.status();
      const { wanted, live } = state.degrees["execution-server"];
      expect({ wanted, live }).toStrictEqual({ wanted: count, live: count });
      expect(state.servers.filter(({ component }) => component === "execution-server").length).toBe(count);
      return `${seconds.toFixed(1)} s`;
    });
  checkDegree(3, [checkDegree(5, [])]);
}
