/**
 * Reads the unique values, such as addresses, of versions that are about to be erased. They find the copies that name a person in
 * no other way, like a rejected login. They are never stored, so they can be read only until the replicas have erased them.
 */
import { type ContractJson, objectContractOf, uniqueEntriesOf, valueAtPath } from "@redoubt/application/internal";
import { faultsToleratedBy, weakQuorum } from "@redoubt/protocol";
import { HISTORY_ITEMS_MAX, parseStored, type ServerName, type WantedVersion } from "@redoubt/shared";
import { tryOr } from "../../../../adapters/try-or.ts";
import { AdministrationError } from "../../../api/actor.ts";
import type { StateLink } from "../../../links/state-link.ts";

/** Besides its first, the last versions of an object whose unique values find rejected requests and mails. @limit Retention */
const VERSIONS_READ_MAX = 50;
/** A lying replica could go on forever. */
const ROUNDS_MAX = 64;

export interface Target {
  readonly object: string;
  /** The last version that goes. */
  readonly through: number;
}

type Replicas = Pick<StateLink, "replicas" | "readHistory">;

function uniqueFieldsOf(contracts: readonly ContractJson[], object: string): string[] {
  const types = contracts.flatMap((contract) => objectContractOf(contract, object) ?? []);
  return types.flatMap(uniqueEntriesOf).flatMap(({ fields }) => (fields.length === 1 ? fields : []));
}

/** The bytes of each version that the replica has; undefined if it does not answer. */
async function readFrom(state: Replicas, replica: ServerName, wanted: readonly WantedVersion[]) {
  const found: (string | undefined)[] = [];
  let open = wanted.map((version, index) => ({ version, index }));
  for (let round = 0; round < ROUNDS_MAX && open.length > 0; round++) {
    const versions = open.map(({ version }) => version);
    const answer = await state.readHistory(replica, { slot: 0, batches: [], versions });
    if (answer?.versions.length !== versions.length) return undefined;
    open = open.flatMap(({ version, index }, at) => {
      const sought = answer.versions[at];
      if (sought && "version" in sought) found[index] = sought.version.bytes;
      return sought && "writer" in sought ? { version: { ...version, writer: sought.writer }, index } : [];
    });
  }
  return found;
}

/** One replica's word is not enough: it could name a value of an attack, to have the evidence erased. */
function readAgreed(state: Replicas, wanted: readonly WantedVersion[]): Promise<(string | undefined)[]> {
  const needed = weakQuorum(faultsToleratedBy(state.replicas.length));
  const answers: (string | undefined)[][] = [];
  const isAgreed = (bytes: string | undefined, at: number): boolean =>
    answers.filter((answer) => answer[at] === bytes).length >= needed;
  return new Promise((resolve, reject) => {
    const asked = state.replicas.map(async (replica) => {
      const answer = await readFrom(state, replica, wanted);
      if (answer) answers.push(answer);
      const agreed = wanted.map((_, at) => answers.find((each) => isAgreed(each[at], at)));
      if (!agreed.includes(undefined)) resolve(agreed.map((each, at) => each?.[at]));
    });
    const message = "Too few state replicas agree on the values that are to be erased.";
    void Promise.allSettled(asked).then(() => reject(new AdministrationError("unavailable", message)));
  });
}

/** The object of each value, which is in lower case. */
export async function readIdentifiers(
  state: Replicas,
  contracts: readonly ContractJson[],
  targets: readonly Target[],
): Promise<Map<string, string>> {
  const wanted = targets
    .filter(({ object, through }) => through > 0 && uniqueFieldsOf(contracts, object).length > 0)
    .flatMap(({ object, through }) => {
      const last = Array.from({ length: Math.min(through, VERSIONS_READ_MAX) }, (_, back) => through - back);
      return [...new Set([...last, 1])].map((number) => ({ object, number }));
    });
  const identifiers = new Map<string, string>();
  for (let first = 0; first < wanted.length; first += HISTORY_ITEMS_MAX) {
    const versions = wanted.slice(first, first + HISTORY_ITEMS_MAX);
    const read = await readAgreed(state, versions);
    for (const [at, { object }] of versions.entries()) {
      const value: unknown = tryOr(() => JSON.parse(parseStored(read[at] ?? "null").text), null);
      for (const field of uniqueFieldsOf(contracts, object)) {
        const text = valueAtPath(value, field);
        if (typeof text === "string" && text !== "") identifiers.set(text.toLowerCase(), object);
      }
    }
  }
  return identifiers;
}
