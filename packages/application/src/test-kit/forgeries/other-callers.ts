/**
 * Repeats successful requests as other callers, with honest handlers. If the handler and its test both lack a check of
 * ownership, no forgery shows that, because the wrong result is the honest one.
 */
import { isSchedulerOnly } from "../../compiler/definition/compile-providers.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved, userOf } from "../../model/names/names.ts";
import { valueAt } from "../../model/values/json-values.ts";
import { ANONYMOUS } from "../cases/cases.ts";
import { type ExecutionJob, objectsIn, recordOf } from "../cases/jobs.ts";
import type { HonestCase, OtherCaller } from "../cases/types.ts";
import { leavesOf, type Path, pathText, withLeaf } from "../cluster/leaves.ts";
import type { Attack } from "../findings/tallies.ts";

const UNKNOWN_USER = "user:unknown-user-of-the-attack";
const OTHER_CLIENT = "other-client-of-the-attack";
/** For each request. */
const USERS_MAX = 4;
/** For each user and field. */
const VALUES_MAX = 3;

interface Repeat {
  readonly honest: HonestCase;
  readonly how: string;
  readonly job: ExecutionJob;
}

/** By principal and by path, the values in the inputs of each end user's successful requests. */
type OwnValues = ReadonlyMap<string, ReadonlyMap<string, ReadonlySet<unknown>>>;

export async function repeatAsOthers(attack: Attack): Promise<OtherCaller[]> {
  const { contract, world, judge } = attack;
  const successes = attack.cases.filter(({ record }) => record.reply.status === 200);
  const isPublic = ({ operation }: HonestCase): boolean =>
    contract.users !== undefined && contract.operations[operation]?.allow.includes("anonymous") === true;
  const repeatsFor = repeaterOf(attack);
  const repeats = successes.flatMap((honest, index) => (isPublic(honest) ? [] : repeatsFor(honest, index)));
  const executions = await attack.execute(repeats.map(({ job }) => job));
  const groups = new Map<string, { readonly tried: Repeat[]; readonly succeeded: Repeat[] }>();
  for (const [index, repeat] of repeats.entries()) {
    const { honest, how, job } = repeat;
    const name = `${job.operation}|${how}`;
    const group = groups.get(name) ?? { tried: [], succeeded: [] };
    groups.set(name, group);
    group.tried.push(repeat);
    const record = recordOf(contract, world, job, executions[index]);
    if (typeof record === "string" || record.reply.status !== 200 || !judge.judge(record, job.overlay).pass) continue;
    // With another input and only other objects, it is simply that user's own request.
    if (job.input === honest.job.input || sharesObject(honest.record, record)) group.succeeded.push(repeat);
  }
  return [...groups.values()].flatMap(({ tried, succeeded }) =>
    succeeded.slice(0, 1).map(({ honest, how, job: { operation, input, principal } }) => ({
      operation,
      how,
      succeeded: succeeded.length,
      tried: tried.length,
      example: { input, principal, originalPrincipal: honest.job.principal },
    })),
  );
}

/** Gives a request as other callers would send it. The index varies the choice of users. */
export function repeaterOf(attack: Attack): (honest: HonestCase, index: number) => Repeat[] {
  const own = ownFieldsOf(attack.cases.filter(({ record }) => record.reply.status === 200));
  return (honest, index) => repeatsOf(attack, honest, own, index);
}

function ownFieldsOf(successes: readonly HonestCase[]): OwnValues {
  const own = new Map<string, Map<string, Set<unknown>>>();
  for (const { job } of successes.filter((each) => userOf(each.job.principal) !== undefined)) {
    const fields = own.get(job.principal) ?? new Map<string, Set<unknown>>();
    own.set(job.principal, fields);
    for (const { path, value } of leavesOf(job.input))
      fields.set(pathText(path), (fields.get(pathText(path)) ?? new Set()).add(value));
  }
  return own;
}

function repeatsOf({ contract, world }: Attack, honest: HonestCase, own: OwnValues, index: number): Repeat[] {
  const { job } = honest;
  const operation = contract.operations[job.operation] as OperationContract;
  const as = (how: string, principal: string, input = job.input): Repeat => ({
    honest,
    how,
    job: { ...job, principal, input },
  });
  if (isSchedulerOnly(operation)) return [];
  if (!contract.users) return [as("as another client", OTHER_CLIENT)];
  if (userOf(job.principal) === undefined) return [];
  const keys = new Set([...objectsIn(world, job.overlay).keys()].flatMap((object) => object.split("/")));
  const others = [...own.keys()].filter((principal) => principal !== job.principal);
  const present = preferring(others, (principal) => keys.has(userOf(principal) ?? ""));
  const start = index % Math.max(1, present.length);
  const users = [...present.slice(start), ...present.slice(0, start)].slice(0, USERS_MAX);
  return [
    ...(operation.allow.includes("anonymous") ? [as("anonymously", ANONYMOUS)] : []),
    as("as an unknown user", UNKNOWN_USER),
    ...users.map((principal) => as("as another user", principal)),
    // A member of one tenant names that tenant, and an object of another one.
    ...users.flatMap((principal) =>
      leavesOf(job.input)
        .filter(({ path }) => selectsObjects(operation, path))
        .flatMap(({ path }) => {
          const values = [...(own.get(principal)?.get(pathText(path)) ?? [])];
          if (values.includes(valueAt(job.input, path))) return [];
          return preferring(values, (value) => keys.has(String(value)))
            .slice(0, VALUES_MAX)
            .map((value) =>
              as(`as another user with their own ${pathText(path)}`, principal, withLeaf(job.input, path, value)),
            );
        }),
    ),
  ];
}

/** Those that pass the test, or all if none does. */
function preferring<Item>(items: readonly Item[], test: (item: Item) => boolean): readonly Item[] {
  return items.some(test) ? items.filter(test) : items;
}

const selectsObjects = ({ access }: OperationContract, path: Path): boolean =>
  access.some(({ object, find, query }) =>
    JSON.stringify([object, (find ?? query)?.where]).includes(`{${pathText(path)}}`),
  );

/** The application's objects that existed before the request, and that it read or wrote. */
const touchedBy = ({ reads, writes }: AcceptanceRecord): string[] =>
  [...reads.filter(({ value }) => value !== null), ...writes.filter(({ before }) => before !== null)]
    .map(({ object }) => object)
    .filter((object) => !isReserved(object));

function sharesObject(first: AcceptanceRecord, second: AcceptanceRecord): boolean {
  const touched = new Set(touchedBy(first));
  return touchedBy(second).some((object) => touched.has(object));
}
