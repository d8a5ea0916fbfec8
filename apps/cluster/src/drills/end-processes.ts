/** Kills servers with SIGKILL. A process must match the PID and start time recorded in the data folder, so a reused PID is never hit. */
import { isAlive, kill, readProcessRecord } from "../adapters/supervisor/index.ts";
import { dataLayout } from "../runtime/data-layout.ts";

/** Throws, killing none, unless all are recorded and alive. Returns the time in epoch milliseconds. */
export function endProcesses(
  data: string,
  servers: readonly { readonly name: string; readonly pid: number }[],
): number {
  const records = servers.map(({ name, pid }) => {
    const record = readProcessRecord(dataLayout(data).run, name);
    if (record?.pid !== pid || !isAlive(record)) throw new Error(`${name}: process ${pid} is not the recorded one`);
    return record;
  });
  const at = Date.now();
  for (const record of records) kill(record);
  return at;
}
