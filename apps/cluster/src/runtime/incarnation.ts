/** Incarnation names of processes: the manager's start order, the start time, and the agent's start counter. */

/** @param startedAt milliseconds since 1970 */
export const processIncarnation = (order: string, startedAt: number, start: number): string =>
  `${order}.${startedAt.toString(36)}-${start}`;

/** Milliseconds since 1970; undefined if this is not an incarnation name. */
export function startedAtOf(incarnation: string): number | undefined {
  const [, time] = /\.([0-9a-z]{8,9})-\d+$/.exec(incarnation) ?? [];
  return time === undefined ? undefined : Number.parseInt(time, 36);
}
