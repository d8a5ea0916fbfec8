/** Finds the replicas whose C1 differs from the version's, since the outlier is what a user looks for. Pure. */
import { plural } from "../../text/format.ts";

/**
 * `same`: the version's bytes. `repaired`: the same, after a scrub repaired them. `differs`: other bytes. `corrupt`:
 * the replica's scrub found them corrupt. `unread`: follows a corrupt version, and is reread after its repair.
 * `absent`: the replica responded and lacks this version. `silent`: it did not respond. `joining`: it is still fetching
 * its history.
 */
export type CopyState = "same" | "repaired" | "differs" | "corrupt" | "unread" | "absent" | Unchecked["cause"];

export interface Unchecked {
  server: string;
  cause: "silent" | "joining";
}

export interface Copy {
  server: string;
  state: CopyState;
  c1: string | null;
}

interface Version {
  c1: string;
  replicas: readonly { server: string; c1: string; mark?: "corrupt" | "repaired" | "unread" | undefined }[];
}

/** Members and all replicas that any version was seen on, by number. */
export function replicaNames(versions: readonly Version[], members: readonly string[] = []): string[] {
  const names = new Set([...members, ...versions.flatMap(({ replicas }) => replicas.map(({ server }) => server))]);
  return [...names].sort((one, other) => one.localeCompare(other, "en", { numeric: true }));
}

export function copiesOf(version: Version, names: readonly string[], unchecked: readonly Unchecked[]): Copy[] {
  return names.map((server) => {
    const copy = version.replicas.find((replica) => replica.server === server);
    if (copy === undefined)
      return { server, state: unchecked.find((each) => each.server === server)?.cause ?? "absent", c1: null };
    return { server, state: stateOf(copy, version.c1), c1: copy.c1 === "" ? null : copy.c1 };
  });
}

function stateOf({ c1, mark }: Version["replicas"][number], expected: string): CopyState {
  if (mark === "corrupt" || mark === "unread") return mark;
  if (c1 !== expected) return "differs";
  return mark === "repaired" ? "repaired" : "same";
}

export const isWrong = ({ state }: Copy): boolean => state === "differs" || state === "corrupt";
const isRight = ({ state }: Copy): boolean => state === "same" || state === "repaired";

/** "3 of 3 replicas store the same bytes.", and who does not. */
export function sentenceOf(copies: readonly Copy[]): string {
  const right = copies.filter(isRight).length;
  const phrase = (state: CopyState, single: string, many: string): string => {
    const names = copies.filter((copy) => copy.state === state).map(({ server }) => server);
    return names.length === 0 ? "" : ` ${names.join(" and ")} ${names.length === 1 ? single : many}.`;
  };
  return [
    `${right} of ${plural(copies.length, "replica")} ${right === 1 ? "stores" : "store"} the same bytes.`,
    phrase("differs", "stores other bytes", "store other bytes"),
    phrase("corrupt", "has found its copy corrupt", "have found their copies corrupt"),
    phrase("repaired", "has repaired its copy", "have repaired their copies"),
    phrase("absent", "does not have it", "do not have it"),
    phrase(
      "unread",
      "cannot read it before a damaged one is repaired",
      "cannot read it before a damaged one is repaired",
    ),
    phrase("silent", "did not answer", "did not answer"),
    phrase("joining", "is still fetching its history", "are still fetching their history"),
  ].join("");
}
