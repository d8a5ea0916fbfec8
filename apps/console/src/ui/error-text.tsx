import { problemOf } from "@/live/problem";
import { classes } from "./classes";

/** The error of an action that has no dialog to show it in. */
export function ErrorText({ error, className }: { error: unknown; className?: string }) {
  if (error === null) return null;
  return (
    <p role="alert" className={classes(className, "text-bad text-xs")}>
      {problemOf(error).sentence}
    </p>
  );
}
