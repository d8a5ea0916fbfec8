import { expect, test, vi } from "vitest";
import { Servers } from "./servers.ts";

function serversWith(
  faultsToleratedNow: number,
  stopping: string[] = [],
  historyObstacle = (): string | undefined => undefined,
) {
  const end = vi.fn();
  const find = (server: string) => ({
    server,
    component: "configuration-manager",
    node: "node-1",
    incarnation: "1",
    ended: stopping.includes(server) ? "stopped" : undefined,
  });
  const registry = { of: () => stopping.map((server) => ({ server, state: "up" })) };
  const degrees = { statusOf: () => ({ faultsToleratedNow }) };
  const admission = { historyObstacle };
  return {
    end,
    servers: new Servers({
      membership: { find, end },
      degrees,
      registry,
      admission,
    } as unknown as ConstructorParameters<typeof Servers>[0]),
  };
}

const order = { server: "configuration-manager-1", kill: false, force: true };
const actor = { name: "ada", role: "admin", via: "console" } as const;

test("a manager can be stopped while another one stands by", async () => {
  const { servers, end } = serversWith(1);
  await servers.end(order, actor);
  expect(end).toHaveBeenCalledWith("configuration-manager-1", "stopped", "ada");
});

test("the last manager cannot, not even by force", async () => {
  const { servers, end } = serversWith(0);
  await expect(servers.end(order, actor)).rejects.toThrow(/last configuration manager cannot be stopped/);
  expect(end).not.toHaveBeenCalled();
});

test("a second stop is refused while the first server is still shutting down", async () => {
  const { servers, end } = serversWith(1, ["configuration-manager-2"]);
  await expect(servers.end(order, actor)).rejects.toMatchObject({ code: "refused" });
  expect(end).not.toHaveBeenCalled();
});

test.each([
  [["down", "up", "up"], "stopped"],
  [["starting", "up", "up"], "stopped"],
  [["up", "down", "up"], "refused"],
  [["starting", "down", "up"], "refused"],
])("the first of the replicas %j is %s", async (states, outcome) => {
  const component = "state-replica";
  const views = states.map((state, index) => ({ server: `state-replica-${index + 1}`, component, state }));
  const isSound = ({ state }: { state: string }) => state === "up";
  const live = views.filter(isSound).length;
  const servers = new Servers({
    membership: { find: (server: string) => ({ server, component }), end: () => undefined },
    registry: { of: () => views, isSound },
    degrees: { statusOf: () => ({ live, quorum: 2, faultsToleratedNow: 0, faultsToleratedByDesign: 1 }) },
    admission: { historyObstacle: () => undefined },
  } as unknown as ConstructorParameters<typeof Servers>[0]);
  const stop = servers.end({ server: "state-replica-1", kill: false, force: false }, actor);
  expect(await stop.then(() => "stopped").catch(({ code }: { code: string }) => code)).toBe(outcome);
});

const FILLING = "state-master-4 is still filling its database";

test("a stop waits for a copy of the history that is about to end", async () => {
  const obstacles = [FILLING];
  const { servers, end } = serversWith(1, [], () => obstacles.pop());
  await servers.end({ ...order, force: false }, actor);
  expect(end).toHaveBeenCalledOnce();
});

test("a server whose history is still needed after that wait stops only by force", async () => {
  const obstacles = [FILLING, undefined];
  const { servers, end } = serversWith(1, [], () => obstacles.pop());
  await expect(servers.end({ ...order, force: false }, actor)).rejects.toThrow(`${FILLING}. Force`);
  obstacles.push(FILLING);
  await servers.end(order, actor);
  expect(end).toHaveBeenCalledOnce();
});
