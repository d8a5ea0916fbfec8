/** One server in the picture: its state, what a plan would do with it, and the progress of its copy. */
import { describeTask, type TaskProgress, taskTitle, timeLeftClause } from "@redoubt/shared";
import { Minus, Plus } from "lucide-react";
import Link from "next/link";
import { serverStateTones } from "@/features/nodes/node-tones";
import { formatRole } from "@/text/format";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { ProgressBar } from "@/ui/progress";
import { ToneIcon } from "@/ui/status";
import type { Tone } from "@/ui/tone";
import { chipLabel } from "./chip-label";
import type { DrawnServer } from "./layout";

const taskWords: Record<TaskProgress["task"], string> = {
  replay: "replaying",
  copy: "copying",
  check: "checking",
  indexes: "indexing",
  history: "history",
  database: "loading",
  snapshot: "snapshot",
};

const frames: Record<Tone | "added" | "removed", string> = {
  good: "border-line-strong bg-surface",
  idle: "border-line-strong bg-surface",
  warn: "border-warn-mark bg-warn-soft",
  bad: "border-bad-mark bg-bad-soft",
  accent: "border-accent bg-accent-soft",
  added: "border-accent border-dashed bg-accent-soft",
  removed: "border-bad-mark border-dashed bg-surface",
};

/** The usual roles are left out, so that the others stand out. */
const roleNotes: Record<string, string> = { member: "", spare: "", unknown: "", "lease holder": "active" };

function lookOf({ status, planned, task }: DrawnServer, stale: boolean): { tone: Tone; note: string } {
  if (status === undefined) return { tone: "accent", note: "to add" };
  if (planned) return { tone: "bad", note: "to remove" };
  if (stale) return { tone: "idle", note: "stale" };
  const { state, change, unready, role } = status;
  if (task && state !== "down") return { tone: task.isAdvancing ? "accent" : "warn", note: taskWords[task.task] };
  if (change === "leaving" || (change && state !== "down")) return { tone: "accent", note: change };
  if (state !== "up") return { tone: serverStateTones[state], note: state };
  if (unready) return { tone: "warn", note: "not ready" };
  return { tone: "good", note: roleNotes[role] ?? formatRole(role) };
}

export function ServerChip({ server, stale }: { server: DrawnServer; stale: boolean }) {
  const { name, status, planned, task } = server;
  const { tone, note } = lookOf(server, stale);
  const label = chipLabel(server);
  const Sign = planned === "added" ? Plus : Minus;
  return (
    <li
      aria-label={[name, status && !stale && status.state, note !== status?.state && note].filter(Boolean).join(", ")}
      title={inert([name, status?.cause ?? status?.unready].filter(Boolean).join(": "))}
      className={classes("relative rounded-md border px-1.5 py-[3px] text-xs", frames[planned ?? tone])}
    >
      <span className="flex flex-wrap items-center gap-x-1.5">
        {planned ? (
          <Sign aria-hidden strokeWidth={3} className={classes("size-3.5", status ? "text-bad" : "text-accent")} />
        ) : (
          <ToneIcon tone={tone} />
        )}
        {status ? (
          <Link
            href={`/servers/${name}`}
            prefetch={false}
            className={classes(
              "font-medium after:absolute after:inset-0 hover:underline",
              planned === "removed" && "line-through",
            )}
          >
            {label}
          </Link>
        ) : (
          <span className="font-medium">{label}</span>
        )}
        <span className="ml-auto text-2xs text-ink-soft">{note}</span>
      </span>
      {task && !stale && <Progress task={task} />}
    </li>
  );
}

function Progress({ task }: { task: TaskProgress }) {
  const { done, total, leftMs, isAdvancing } = task;
  const percent = total === 0 ? 0 : Math.min(100, Math.floor((100 * done) / total));
  return (
    <div className="relative mt-1 min-w-20" title={describeTask(task)}>
      <ProgressBar label={taskTitle(task)} done={done} total={total} stuck={!isAdvancing} />
      <span className="text-2xs text-ink-soft">
        {percent} %{isAdvancing ? timeLeftClause(leftMs) : ", no progress"}
      </span>
    </div>
  );
}
