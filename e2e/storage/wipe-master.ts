/** Deletes the journal and the database of a master that follows, and waits until it has been rebuilt. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ask, poll, soon } from "../torture/administration.mjs";
import { recordedProcesses } from "../cluster/cluster.mjs";
import { type Place, redoubtJson } from "../cluster/place.mjs";

const LIMIT_MS = 90_000;

export async function wipeMaster(place: Place): Promise<void> {
  const { servers } = await poll(place);
  const master = servers.find(({ component, role }) => component === "state-master" && role === "backup");
  if (!master) throw new Error("no master follows");
  const instance = master.name.replace("state-", "");
  await redoubtJson(place, ["server", "stop", master.name, "--kill"]);
  const database = () => recordedProcesses(place).find(({ name }) => name === `postgres-${instance}`);
  const pid = database()?.pid;
  if (pid !== undefined) process.kill(pid, "SIGKILL");
  await soon("its PostgreSQL has exited", LIMIT_MS, async () => (database() ? undefined : true));
  const folder = join(place.data, "postgres", instance);
  const location = join(folder, "location");
  if (existsSync(location)) rmSync(readFileSync(location, "utf8").trim(), { recursive: true, force: true });
  for (const path of [folder, join(place.data, "nodes", master.node, master.name, "journal")])
    rmSync(path, { recursive: true });
  await redoubtJson(place, ["server", "start", master.name]);
  await soon(`${master.name} is rebuilt`, LIMIT_MS, async () => {
    const { masters } = await ask(place, "masters.status");
    const report = masters.find(({ server }: { server: string }) => server === master.name);
    return report?.role === "follower" && report.rebuilt ? true : undefined;
  });
}
