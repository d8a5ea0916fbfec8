import { expect, test, vi } from "vitest";
import { Servers } from "./servers.ts";

function serversWith(faultsToleratedNow: number) {
  const end = vi.fn();
  const find = (server: string) => ({ server, component: "configuration-manager", node: "node-1", incarnation: "1" });
  const degrees = { all: () => ({ "configuration-manager": { faultsToleratedNow } }) };
  return {
    end,
    servers: new Servers({ membership: { find, end }, degrees } as unknown as ConstructorParameters<typeof Servers>[0]),
  };
}

const order = { server: "configuration-manager-1", kill: false, force: true };

test("a manager can be stopped while another one stands by", async () => {
  const { servers, end } = serversWith(1);
  await servers.end(order);
  expect(end).toHaveBeenCalledWith("configuration-manager-1", "stopped");
});

test("the last manager cannot, not even by force", async () => {
  const { servers, end } = serversWith(0);
  await expect(servers.end(order)).rejects.toThrow(/last configuration manager cannot be stopped/);
  expect(end).not.toHaveBeenCalled();
});
