/**
 * The versions that a request wrote. Verified versions come from the masters' decisions. Pending and aborted ones come
 * from the replicas, which are queried for the objects that the request may have written.
 */
import { type ContractJson, evaluateAccess } from "@redoubt/application/internal";
import type { RequestId } from "@redoubt/shared";
import type { StateLink, StoredRequestStep } from "../../links/state-link.ts";
import type { RequestVersion } from "./types.ts";

/** The most objects for which replicas are queried. */
const OBJECTS_ASKED_MAX = 8;
/** The search range for the request's other versions, around a known version. */
const NUMBERS_AROUND = 8;

export function verifiedVersions(steps: readonly StoredRequestStep[]): RequestVersion[] {
  return steps.flatMap(({ slot, versions }) =>
    versions.map(({ object, number, epoch, c1, executionServer, attempt, testers }) => ({
      object,
      number,
      epoch,
      c1,
      executionServer,
      attempt,
      slot,
      status: "verified" as const,
      testers: [...testers],
      replicas: null,
    })),
  );
}

/** The objects that the request may have written: the known ones, or else those the contract declares for its input. */
export function objectsWritten(
  contract: ContractJson,
  verified: readonly RequestVersion[],
  operation: string,
  inputText: string | null,
): string[] {
  if (verified.length > 0) return [...new Set(verified.map(({ object }) => object))];
  if (inputText === null) return [];
  try {
    const access = evaluateAccess(contract, operation, JSON.parse(inputText));
    return access.ok ? access.value.flatMap(({ object, mode }) => (mode === "read" ? [] : [object])) : [];
  } catch {
    return [];
  }
}

/** Adds what the replicas currently store of each object. `silent` is true if no replica answered. */
export async function storedVersions(
  state: StateLink,
  requestId: RequestId,
  verified: readonly RequestVersion[],
  objects: readonly string[],
): Promise<{ readonly versions: RequestVersion[]; readonly silent: boolean }> {
  const asked = objects.slice(0, OBJECTS_ASKED_MAX);
  const answers = await Promise.all(asked.map((object) => askReplicas(state, object, verified, requestId)));
  const versions = new Map(verified.map((version) => [nameOf(version), { ...version }]));
  for (const [index, object] of asked.entries())
    for (const { server, versions: held } of answers[index] ?? [])
      for (const { number, epoch, c1, status, requestId: of, executionServer } of held) {
        if (of !== requestId) continue;
        const name = nameOf({ object, number, epoch });
        const known = versions.get(name) ?? {
          object,
          number,
          epoch,
          c1,
          status,
          executionServer,
          attempt: null,
          slot: null,
          testers: [],
          replicas: null,
        };
        versions.set(name, { ...known, replicas: [...(known.replicas ?? []), { server, c1 }] });
      }
  return {
    versions: [...versions.values()].sort(inOrder),
    silent: asked.length > 0 && answers.every((descriptions) => descriptions.length === 0),
  };
}

async function askReplicas(
  state: StateLink,
  object: string,
  verified: readonly RequestVersion[],
  lastWriter: RequestId,
) {
  const own = verified.find((version) => version.object === object)?.number;
  if (own === undefined) return state.describeRecent(object);
  return state.describe(object, { from: Math.max(1, own - NUMBERS_AROUND), to: own + NUMBERS_AROUND, lastWriter });
}

const nameOf = ({ object, number, epoch }: { object: string; number: number; epoch: number }): string =>
  `${object} ${number}.${epoch}`;

const inOrder = (one: RequestVersion, other: RequestVersion): number =>
  one.object.localeCompare(other.object, "en", { numeric: true }) ||
  one.number - other.number ||
  one.epoch - other.epoch;
