/** Lifting or adding a block affects only the named address or client, and the command reports the blocks that remain. */
import { expect } from "vitest";
import { call, type Caller, type Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";

const ADDRESS = "127.9.0.7";
const CLIENT = { kind: "client", name: "mallory" };

/**
 * @param caller the first client, which attacked nobody
 * @param attacked leaves a client and its address blocked
 */
export function checkBlocks(cluster: LocalCluster, caller: Caller, attacked: Need) {
  const block = (...args: string[]) => cluster.redoubt("block", ...args);
  const statusFrom = async (localAddress: string) =>
    (await call({ ...caller, localAddress }, "balance", { customer: 7 })).status;
  check("hosts unblock lifts an address's block and keeps the client's", [attacked], async () => {
    const { lifted, stays } = await block("remove", ADDRESS);
    expect({ lifted, stays }).toStrictEqual({ lifted: [{ kind: "address", name: ADDRESS }], stays: [CLIENT] });
    expect(await statusFrom(ADDRESS)).toBe(200);
    const left = await block("list");
    expect(left.map(({ host, client }: Json) => [host, client])).toStrictEqual([["mallory", "mallory"]]);
  });
  check("the allow list overrides a manual block only while it has the address", async () => {
    const other = "127.9.0.21";
    await block("add", other, "--for", "1h", "--reason", "checked");
    expect(await statusFrom(other)).toBe(403);
    await block("allow-list", "add", "127.9.0.16/28", "--for", "1h");
    expect(await statusFrom(other)).toBe(200);
    await block("allow-list", "remove", "127.9.0.16/28");
    expect(await statusFrom(other)).toBe(403);
    await block("remove", other);
    expect(await statusFrom(other)).toBe(200);
  });
}
