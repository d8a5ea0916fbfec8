/** A master's database as the master finds it. The manager cannot connect to one on another host. */
type Counters = Readonly<Record<string, number>>;

/** What is wrong with the database, judging by two successive reports; null if nothing is. */
export function reportedProblem(before: Counters | undefined, now: Counters): string | null {
  if (now.databaseUp === 0) return "its master has not been able to open it";
  if (now.databaseAnswers === 0) return "its master's queries keep failing";
  const isStuck = (now.backlog ?? 0) > 0 && (before?.backlog ?? 0) > 0 && now.appliedSlot === before?.appliedSlot;
  return isStuck ? "its master's rows are queued, and none is stored" : null;
}
