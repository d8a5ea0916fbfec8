/**
 * Drill F14 does three things at once: a rolling deployment, adding and removing two replicas, and rejuvenating every server except
 * the manager.
 */
import { join } from "node:path";
import { loadApplication } from "../applications/load-application.ts";
import { deriveBundle } from "../applications/packed-bundle.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { type DrillServer, type DrillStatus, isWhole, serversOf, until } from "./channel.ts";
import type { FaultScene } from "./faults.ts";
import { findServer, type Stage } from "./stage.ts";

const COMPONENT = "state-replica";
const JOINING = 2;
/** The timeout for replacing one more process, or for one step of a degree change. */
const STEP_LIMIT_MS = 120_000;

const all = (status: DrillStatus): DrillServer[] => status.nodes.flatMap(({ servers }) => servers);

/** Writes a new application version with the same behaviour, which every server then has to load. */
function installVersion(data: string, current: string): Promise<string> {
  const { applications } = dataLayout(data);
  const { contract } = loadApplication(join(applications, current));
  return deriveBundle(current, { ...contract, version: contract.version + 1 }, applications);
}

/** Resolves when the requested number of replicas is running and the change is complete. */
async function wantReplicas({ channel }: Stage, count: number): Promise<void> {
  const from = channel.events.length;
  await channel.order({ kind: "wantServers", component: COMPONENT, count });
  const end = await until(STEP_LIMIT_MS, () =>
    channel.events
      .slice(from)
      .find((event) => event.kind === "degree.progress" && event.component === COMPONENT && event.state !== "running"),
  );
  if (end?.kind !== "degree.progress" || end.state !== "done")
    throw new Error(`${count} replicas were not reached: ${end?.kind === "degree.progress" ? end.detail : "too slow"}`);
}

/** The timeout applies to each process, not to all of them together. */
async function awaitNewProcesses({ channel }: Stage, before: readonly DrillServer[]): Promise<void> {
  for (let left = before; left.length > 0;) {
    const fewer = await until(STEP_LIMIT_MS, async () => {
      const status = await channel.status();
      const old = left.filter(({ name, pid }) => [null, pid].includes(findServer(status, name)?.pid ?? null));
      return old.length < left.length ? old : undefined;
    });
    if (!fewer) throw new Error(`no new process for ${left.map(({ name }) => name).join(", ")}`);
    left = fewer;
  }
}

export const simultaneousChanges: FaultScene = {
  name: "a simultaneous upgrade, membership change and rejuvenation",
  lastsMs: 0,
  async begin(stage) {
    const { channel, data } = stage;
    const before = all(await channel.status()).filter(({ component }) => component !== "configuration-manager");
    const replicas = serversOf(await channel.status(), COMPONENT).length;
    const at = Date.now();
    const current = String(await channel.order({ kind: "currentVersion" }));
    const upgraded = channel.order({ kind: "deploy", hash: await installVersion(data, current) });
    const joined = wantReplicas(stage, replicas + JOINING);
    await channel.order({ kind: "renew", servers: before.map(({ name }) => name) });
    const everything = Promise.all([upgraded, joined, awaitNewProcesses(stage, before)]);
    // `end` reports a failure.
    everything.catch(() => undefined);
    return {
      at,
      servers: before.map(({ name }) => name),
      async end() {
        await everything;
        // The last new process may not be ready yet, and no replica may leave until it is.
        await until(STEP_LIMIT_MS, async () => (isWhole(await channel.status()) ? true : undefined));
        await wantReplicas(stage, replicas);
        await channel.order({ kind: "rollBack" });
      },
    };
  },
};
