import type { ServerComponent } from "@redoubt/protocol";
import { expect, test, vi } from "vitest";
import { gateOver } from "../../testing/group.test-support.ts";
import { Servers } from "./servers.ts";

const actor = { name: "ada", role: "admin", via: "console" } as const;

/** Stops the first server of the group. */
function stop(component: ServerComponent, letters: string, force = false) {
  const { gate, find } = gateOver({ [component]: letters });
  const end = vi.fn();
  const servers = new Servers({ membership: { find, end }, gate } as never);
  return { end, find, stopped: servers.end({ server: `${component}-1`, kill: false, force }, actor) };
}

test("a manager can be stopped while another one stands by", async () => {
  const { stopped, end } = stop("configuration-manager", "uu");
  await stopped;
  expect(end).toHaveBeenCalledWith("configuration-manager-1", "stopped", "ada");
});

test.each(["u", "ue"])("the last manager of %s cannot, not even by force", async (letters) => {
  const { stopped, end } = stop("configuration-manager", letters, true);
  await expect(stopped).rejects.toThrow(/last configuration manager cannot be stopped/);
  expect(end).not.toHaveBeenCalled();
});

test("a server that is needed stops only by force, and the refusal names the one that is down", async () => {
  await expect(stop("state-replica", "udu").stopped).rejects.toThrow("state-replica-2 does not respond. Force");
  const { stopped, end } = stop("state-replica", "udu", true);
  await stopped;
  expect(end).toHaveBeenCalledOnce();
});

test("a stop waits for a copy of the history that is about to end", async () => {
  const { stopped, end, find } = stop("state-master", "uub");
  Object.assign(find("state-master-3")?.health.counters ?? {}, { rebuilding: 0 });
  await stopped;
  expect(end).toHaveBeenCalledOnce();
});
