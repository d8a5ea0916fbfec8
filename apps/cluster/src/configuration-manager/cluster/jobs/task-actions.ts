/** Assigns the servers' tasks to the actions that wait for them. Any other task is an action of its own. */
import type { TaskProgress } from "@redoubt/shared";
import { recoveriesOf, type TaskView } from "../../membership/server-tasks.ts";
import { working } from "../../membership/waits.ts";
import type { RunningAction } from "./long-actions.ts";

const WORDING: Partial<Record<TaskProgress["task"], { readonly noun?: string; readonly lack?: string }>> = {
  replay: { noun: "start" },
  indexes: { noun: "index build", lack: "answer the queries that need these indexes" },
  history: { lack: "hold all of the history" },
  database: { lack: "hold all of the history" },
};

function waitsFor({ kind, name, wait }: RunningAction, { server }: TaskProgress): boolean {
  if (kind === "degree-change") return server.startsWith(`${name}-`);
  if (kind === "replacement") return server === name;
  return kind === "moves" || kind === "rejuvenation" || wait.detail.includes(server);
}

export function withTasks(
  actions: readonly RunningAction[],
  servers: readonly Pick<TaskView, "progress">[],
): RunningAction[] {
  const recoveries = recoveriesOf(servers);
  const all: RunningAction[] = actions.map((action) => ({
    ...action,
    progress: recoveries.filter((task) => waitsFor(action, task)),
  }));
  for (const task of recoveries) {
    // A queued action opens no incident if the task stalls.
    if (all.some(({ wait, progress }) => wait.state !== "queued" && progress?.includes(task))) continue;
    const { server: name } = task;
    const { noun = "recovery", lack = "count towards fault tolerance" } = WORDING[task.task] ?? {};
    const wait = { ...working(`it does not ${lack} yet`), subject: name };
    all.push({ kind: "recovery", name, title: `The ${noun} of ${name}`, wait, progress: [task] });
  }
  const progress = servers.flatMap((view) => (view.progress?.task === "snapshot" ? view.progress : []));
  const wait = working("history is dropped once a snapshot replaces it");
  return progress.length === 0 ? all : [...all, { kind: "horizon", title: "The move of the horizon", wait, progress }];
}
