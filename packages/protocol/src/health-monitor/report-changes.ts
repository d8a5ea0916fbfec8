/**
 * Derives what happened to a server's process between two reports of its node agent. Reports may be lost, and a process
 * may exit and be replaced between two of them, so exits are also read from the history in the newer report.
 */
import type { ServerReport } from "@redoubt/shared";

export interface EndedProcess {
  readonly incarnation: string;
  readonly serial: string;
  readonly cause: string;
  /** The manager stopped the process, so no request in it is the cause. */
  readonly isOrdered?: boolean;
}

const UNKNOWN = "exited; its node agent did not see the cause";

/** Processes that have exited since `previous`, each once. */
export function endedBetween(previous: ServerReport | undefined, next: ServerReport): EndedProcess[] {
  const ended = new Map<string, EndedProcess>();
  const gone = previous !== undefined && hadProcess(previous) && !isSameProcess(previous, next);
  if (gone) {
    const { incarnation, serial } = previous;
    const exit = next.lastExit?.incarnation === incarnation ? causeOf(next.lastExit) : { cause: UNKNOWN };
    ended.set(incarnation, { incarnation, serial, ...exit });
  }
  const { lastExit } = next;
  if (
    lastExit !== undefined &&
    lastExit.incarnation !== "" &&
    hasChanged(previous, lastExit) &&
    !ended.has(lastExit.incarnation)
  ) {
    ended.set(lastExit.incarnation, { incarnation: lastExit.incarnation, serial: "", ...causeOf(lastExit) });
  }
  return [...ended.values()];
}

const causeOf = ({
  cause,
  isOrdered,
}: NonNullable<ServerReport["lastExit"]>): Pick<EndedProcess, "cause" | "isOrdered"> => ({
  cause,
  ...(isOrdered && { isOrdered }),
});

const hadProcess = ({ state, incarnation }: ServerReport): boolean =>
  incarnation !== "" && (state === "running" || state === "isolated");

const isSameProcess = (previous: ServerReport, next: ServerReport): boolean =>
  next.incarnation === previous.incarnation && hadProcess(next);

const hasChanged = (previous: ServerReport | undefined, lastExit: NonNullable<ServerReport["lastExit"]>): boolean =>
  previous?.lastExit?.incarnation !== lastExit.incarnation;
