/** A task tracker whose operations check nothing, so that only its policies stand between tenants. */
import { z } from "zod";
import { conserves, counts, resultsIn } from "../../authoring/combinators.ts";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution } from "../../authoring/define-execution.ts";
import type { PolicyViewOf } from "../../authoring/policy-types.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const id = z.string();
const task = z.strictObject({ id, project: id, owner: id, watchers: z.array(id), points: z.int() });
const allow = ["anonymous"];
const reading = { title: "Read", allow, readOnly: true, output: z.unknown() } as const;
const writing = { title: "Write", allow, input: task, output: z.null() } as const;
const one = z.object({ id });
const theTask = { object: "task/{id}", mode: "read", as: "task" } as const;
const total = { query: "task", limit: 0, count: true, sum: ["points"], as: "group" } as const;
const counted = { object: "project/{project}", mode: "write", as: "parent", internal: true } as const;

export const definition = defineContract({
  name: "tracker",
  title: "Tracker",
  version: 1,
  derived: true,
  users: {},
  refusals: { missing: { status: 404, title: "Missing", detail: "Missing." } },
  effects: { tidy: { kind: "operation", operation: "tidy" } },
  objects: {
    member: { key: "{tenant}/{user}", schema: z.strictObject({ role: id }), linked: true },
    project: { key: "{id}", schema: z.strictObject({ tenant: id, tasks: z.int() }), linked: true },
    task: {
      key: "{id}",
      schema: task,
      lookups: { project: "project/{project}", member: "member/{project.tenant}/{$user}" },
      indexes: {
        ofProject: { by: ["project"], sum: ["points"] },
        ofOwner: { by: ["owner"], sum: ["points"] },
        ofWatcher: { by: ["watchers"], sum: ["points"] },
      },
    },
    purse: { key: "{id}", schema: z.strictObject({ owner: id, cents: z.int() }) },
  },
  operations: {
    show: { ...reading, input: one, access: [{ ...theTask, orRefuse: "missing" }] },
    get: { ...reading, input: one, access: [theTask] },
    exists: { ...reading, input: one, access: [{ ...theTask, internal: true }] },
    both: {
      ...reading,
      input: one,
      access: [
        { ...theTask, internal: true },
        { ...theTask, as: "shown" },
      ],
    },
    peek: { ...reading, input: one, access: [theTask] },
    list: { ...reading, input: one, access: [{ query: "task", where: { project: "{id}" }, as: "page" }] },
    "of-projects": {
      ...reading,
      input: z.object({ ids: z.array(id) }),
      access: [{ ...total, where: { project: "{ids[]}" } }],
    },
    "of-owner": { ...reading, input: one, access: [{ ...total, where: { owner: "{id}" } }] },
    "of-watcher": { ...reading, input: one, access: [{ ...total, where: { watchers: "{id}" } }] },
    owners: { ...reading, input: z.object({}), access: [{ distinct: "task", field: "owner", as: "owners" }] },
    add: { ...writing, access: [{ object: "task/{id}", mode: "create" }, counted] },
    "add-uncounted": { ...writing, access: [{ object: "task/{id}", mode: "create" }] },
    set: { ...writing, access: [{ ...theTask, mode: "write", internal: true }] },
    "set-handler": { ...writing, access: [{ ...theTask, mode: "write", internal: true }] },
    "join-tenant": { ...writing, input: one, access: [{ object: "member/{id}/{$user}", mode: "create" }] },
    tidy: { ...writing, allow: ["scheduler"], access: [{ ...theTask, mode: "delete" }, counted] },
    hook: {
      title: "Hook",
      route: { method: "POST", path: "/hook", verify: { scheme: "stripe", secret: "hook" } },
      input: task,
      output: z.null(),
      access: [{ ...theTask, mode: "write", internal: true }],
    },
    move: {
      title: "Move",
      derived: false,
      input: z.object({ from: id, to: id, taken: z.int(), given: z.int() }),
      output: z.null(),
      access: [
        { object: "purse/{from}", mode: "write" },
        { object: "purse/{to}", mode: "write" },
      ],
    },
  },
});

type Tracker = typeof definition;
type Task = z.infer<typeof task>;

const stored = ({ input }: { input: Task }) => ({ [`task/${input.id}`]: input });
const theGroup = { reply: ({ data }: { data: { group: { count: number } } }) => data.group.count };
const isMember = ({ data }: PolicyViewOf<Tracker, "task">): boolean => data.member !== null;

export const routines = defineAcceptance<Tracker>({
  $policies: {
    member: { read: true },
    task: {
      read: (view) => view.caller === "schedule:tidy" || isOwnOrShared(view),
      create: (view) => isMember(view) || view.caller === "client:importer",
      change: (view) =>
        view.caller === "provider:hook" ? view.changed.join() === "points" : isMember(view) && view.after.points >= 0,
      delete: ({ caller }) => caller === "schedule:tidy",
    },
    purse: {
      read: true,
      change: ({ before, after, principal }) => after.cents >= before.cents || before.owner === principal,
    },
  },
  $across: {
    tasks: counts("task", { in: "project/{project}", field: "tasks" }),
    money: conserves("purse", ({ cents }: { cents: number }) => cents),
  },
  show: { reply: ({ data }) => data.task },
  get: { reply: ({ data }) => data.task },
  exists: { reply: ({ data }) => data.task !== null },
  both: { reply: ({ data }) => data.shown },
  peek: { reply: ({ after }) => after.get("project/p") },
  list: { reply: ({ data }) => data.page.map((each) => each.id) },
  "of-projects": theGroup,
  "of-owner": theGroup,
  "of-watcher": theGroup,
  owners: { reply: ({ data }) => data.owners },
  add: {
    change: ({ input, data: { parent } }) => ({
      ...stored({ input }),
      [`project/${input.project}`]: parent && { ...parent, tasks: parent.tasks + 1 },
    }),
  },
  "add-uncounted": { change: stored },
  set: { change: stored },
  "set-handler": { accept: resultsIn(stored as never) },
  "join-tenant": { change: ({ input, user }) => ({ [`member/${input.id}/${user}`]: { role: "admin" } }) },
  tidy: {
    change: ({ input, data: { parent } }) => ({
      [`task/${input.id}`]: null,
      [`project/${input.project}`]: parent && { ...parent, tasks: parent.tasks - 1 },
    }),
  },
  hook: { change: stored },
  move: { accept: () => undefined },
});

/** Each alternative is tried on its own, because a total knows only some fields. */
function isOwnOrShared(view: PolicyViewOf<Tracker, "task">): boolean {
  if (view.user === "owner") return view.value.owner === view.user;
  return view.user === "watcher" ? view.value.watchers.includes(view.user) : isMember(view);
}

export const handlers = defineExecution<Tracker>({
  "set-handler": (transaction, input) => transaction.set(`task/${input.id}`, input),
  async move(transaction, { from, to, taken, given }) {
    for (const [owner, by] of [[from, -taken] as const, [to, given] as const]) {
      const purse = await transaction.get(`purse/${owner}`);
      if (purse) transaction.set(`purse/${owner}`, { ...purse, cents: purse.cents + by });
    }
    return null;
  },
});

export const TASK: Task = { id: "t", project: "p", owner: "owner", watchers: ["watcher"], points: 3 };

/** Ada belongs to the tenant of the projects p and p2, and Eve to that of q. */
export function tracker(acceptance: unknown = routines): TestKit {
  const kit = new TestKit({ contract: definition, execution: handlers, acceptance });
  for (const name of ["acme/ada", "evil/eve"]) kit.put(`member/${name}`, { role: "staff" });
  kit.put("project/p", { tenant: "acme", tasks: 1 });
  kit.put("project/p2", { tenant: "acme", tasks: 0 });
  kit.put("project/q", { tenant: "evil", tasks: 0 });
  kit.put("task/t", TASK);
  for (const owner of ["ann", "bob"]) kit.put(`purse/${owner}`, { owner, cents: 10 });
  return kit;
}
