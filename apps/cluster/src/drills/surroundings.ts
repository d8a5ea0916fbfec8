/**
 * Injects link, clock and disk faults into the server that has a role. A restart would lose the role, so processes of faulty.ts are
 * installed first, and stay for later faults.
 */
import type { DrillResult } from "../configuration-manager/incidents/drill-control/types.ts";
import { serversOf } from "./channel.ts";
import { awaitOther, type Choice, choose, HOLDER, isRunning, type RunningServer } from "./choices.ts";
import { becomeHolder, compromise } from "./compromise.ts";
import type { Fault } from "./faults.ts";
import type { OrderedFault } from "./ordered-fault.ts";
import { failedFor } from "./results/report.ts";
import { LEASE_HOLDER, type Stage } from "./stage.ts";

export async function surround(stage: Stage, choice: Choice, fault: OrderedFault): Promise<Fault> {
  const server = await prepare(stage, choice);
  const before = (await stage.hosts.acts(server.name)).length;
  if (!(await order(stage, server, fault))) throw new Error(`${server.name} exited before "${fault}" began`);
  return {
    at: Date.now(),
    servers: [server.name],
    async end() {
      await order(stage, server, "none");
      if ((await stage.hosts.acts(server.name)).length === before)
        throw new Error(`"${fault}" never took effect on ${server.name}`);
    },
  };
}

/** False when that process is gone. */
function order(stage: Stage, { name, pid }: RunningServer, fault: OrderedFault): Promise<boolean> {
  return stage.hosts.on(name, "signal", { name, pid }, fault);
}

/** Leases are handed to a prepared spare. Primaries are replaced until the role falls to a prepared process. */
async function prepare(stage: Stage, choice: Choice): Promise<RunningServer> {
  const isPrepared = ({ name, pid }: RunningServer): boolean => stage.surrounded.get(name) === pid;
  const replace = async (server: RunningServer): Promise<void> => {
    stage.surrounded.set(server.name, (await compromise(stage, server, "drills/faulty.js")).pid);
  };
  const servers = serversOf(await stage.channel.status(), choice.component).filter(isRunning);
  for (let tries = 0; tries <= 2 * servers.length; tries++) {
    const chosen = await choose(stage, choice);
    if (isPrepared(chosen)) return chosen;
    const spare = choice === HOLDER ? servers.find(({ role }) => role !== LEASE_HOLDER) : undefined;
    if (spare) {
      if (!isPrepared(spare)) await replace(spare);
      await stage.quietly(() => becomeHolder(stage, spare.name));
      return { ...spare, pid: stage.surrounded.get(spare.name) ?? spare.pid };
    }
    await replace(chosen);
  }
  throw new Error(`no ${choice.component} kept its process until the fault could begin`);
}

/** Restores normal processes after the last fault drill, and fails its result if that is not possible. */
export async function afterRestoring(stage: Stage, result: DrillResult): Promise<DrillResult> {
  try {
    await restoreSurrounded(stage);
    return result;
  } catch (error) {
    const reason = `clean-up failed: ${error instanceof Error ? error.message : String(error)}`;
    return { ...failedFor(result, reason), by: result.by === null ? reason : `${result.by}; ${reason}` };
  }
}

/** Restores normal processes, one at a time per component. */
async function restoreSurrounded(stage: Stage): Promise<void> {
  const { channel, surrounded } = stage;
  const status = await channel.status();
  await Promise.all(
    Object.keys(status.degrees).map(async (component) => {
      for (const server of serversOf(status, component).filter(isRunning)) {
        if (!surrounded.delete(server.name)) continue;
        await channel.order({ kind: "restoreServer", server: server.name });
        await awaitOther(stage, server);
      }
    }),
  );
}
