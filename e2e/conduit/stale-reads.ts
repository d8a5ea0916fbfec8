/** Checks a history of counters, each with one writer that counts up, for reads that are not linearizable. */
export interface CounterAccess {
  readonly counter: string;
  readonly kind: "read" | "write";
  readonly value: number;
  readonly startedAt: number;
  readonly endedAt: number;
}

/** A read must return at least every value that was written or read before it began, and none that was written after it ended. */
export function wrongReads(history: readonly CounterAccess[]): string[] {
  const wrong: string[] = [];
  for (const counter of new Set(history.map((access) => access.counter))) {
    const own = history.filter((access) => access.counter === counter);
    const writtenAt = new Map(
      own.filter(({ kind }) => kind === "write").map((write) => [write.value, write.startedAt]),
    );
    const ended = own.toSorted((one, other) => other.endedAt - one.endedAt);
    const reads = own.filter(({ kind }) => kind === "read").sort((one, other) => one.startedAt - other.startedAt);
    let seen = 0;
    for (const { value, startedAt, endedAt } of reads) {
      while ((ended.at(-1)?.endedAt ?? startedAt) < startedAt) seen = Math.max(seen, ended.pop()?.value ?? 0);
      if (value < seen) wrong.push(`${counter} was read as ${value} after it had been ${seen}`);
      else if (value !== 0 && !((writtenAt.get(value) ?? endedAt) < endedAt))
        wrong.push(`${counter} was read as ${value} before that was written`);
    }
  }
  return wrong;
}
