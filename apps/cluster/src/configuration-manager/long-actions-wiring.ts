/** Lists the manager's long actions. Effects and drills have time limits and incidents of their own. */
import { LongActions, type RunningAction } from "./cluster/long-actions/long-actions.ts";
import { withTasks } from "./cluster/long-actions/task-actions.ts";
import type { Manager } from "./manager.ts";
import { working } from "./membership/waits.ts";

/** A backup runs in another process, which reports only its result. */
const BACKUP: RunningAction = {
  kind: "backup",
  title: "The backup",
  wait: working("waiting for the backup process to read the data and write its file"),
  idleMs: 60 * 60_000,
};

export function longActionsOf(manager: Manager): LongActions {
  const { registry } = manager;
  return new LongActions({
    running: () =>
      withTasks(
        [
          ...manager.degrees.actions,
          ...manager.moves.actions,
          ...manager.rejuvenation.actions,
          ...manager.rotation.actions,
          ...manager.convictions.actions,
          ...manager.applications.actions,
          ...(manager.storedData.backups.isRunning ? [BACKUP] : []),
        ],
        registry.servers,
      ),
    nodeOf: (name) => registry.server(name)?.node ?? registry.node(name)?.name,
  });
}
