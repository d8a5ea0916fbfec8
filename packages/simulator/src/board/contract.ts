/**
 * A message board for the simulator. Unlike its bank it is a real application: contract, queries, index maintenance and the
 * acceptance test with its built-in checks are the code that clusters run. Its own test leaves to the built-in checks whatever
 * they are responsible for, so that a broken one shows.
 */
import {
  type AcceptanceApplication,
  all,
  type ContractDefinition,
  type ContractJson,
  compileContract,
  defineAcceptance,
  defineContract,
  emits,
  prepareAcceptance,
  resultsIn,
  secret,
  withLocalIndexes,
  withoutLocalPages,
} from "@redoubt/application/internal";
import { z } from "zod";

export const MEMBERS = Array.from({ length: 6 }, (_, index) => `honest-${index + 1}`);
/** No post refers to this member, so no execution server may ever be given it. */
export const HIDDEN_MEMBER = "member/hidden";
export const PAGE = 4;
export const PRUNED_MAX = 7;
/** The `change` of `place` throws for it. */
export const BUGGY_RANK = 1_013;

export interface Post {
  readonly id: string;
  readonly author: string;
  readonly code: string;
  readonly rank: number;
}

/** Enough for indexes of several pages, which split and merge during a run. */
export const FIRST_POSTS: readonly Post[] = Array.from({ length: 44 }, (_, index) => ({
  id: `first-${index}`,
  author: MEMBERS[index % MEMBERS.length] as string,
  code: `code-${index}`,
  rank: index * 2,
}));

const stamp = z.string();
const made = z.strictObject({ id: z.string(), code: z.string() });
const newPost = { object: "post/{$new}", mode: "create" } as const;

const definition = defineContract({
  name: "board",
  title: "Board",
  version: 1,
  derived: true,
  users: {},
  effects: { posted: { kind: "webhook", payload: z.strictObject({ id: z.string() }) } },
  objects: {
    member: { key: "{id}", schema: z.strictObject({ name: z.string() }), linked: true },
    post: {
      key: "{id}",
      schema: made.extend({ author: z.string(), rank: z.int() }),
      unique: [["code"]],
      indexes: { all: { order: ["-rank"] }, byAuthor: { by: ["author"], order: ["-rank"] } },
    },
  },
  operations: {
    read: {
      title: "List posts",
      readOnly: true,
      input: z.object({ author: z.string().optional(), offset: z.int() }),
      output: z.strictObject({ rows: z.array(z.string()), count: z.int() }),
      access: [
        { query: "post", where: { author: "{author}" }, limit: PAGE, offset: "{offset}", count: true, as: "page" },
        { object: "member/{page[].author}", mode: "read" },
      ],
    },
    post: {
      title: "Post under a code that the handler chooses",
      input: z.strictObject({ rank: z.int(), stamp }),
      output: made,
      access: [newPost],
      effects: { posted: { max: 1 } },
    },
    claim: {
      title: "Post under a code that may be taken",
      input: z.strictObject({ rank: z.int(), code: z.string(), stamp }),
      output: made,
      access: [
        { find: "post", where: { code: "{code}" }, as: "holder" },
        { object: "member/{holder.author}", mode: "read" },
        newPost,
      ],
      refusals: { taken: { status: 422, title: "Taken", detail: "The code is taken." } },
    },
    reserve: {
      title: "Post under a code that only the unique entry protects",
      input: z.strictObject({ rank: z.int(), code: z.string(), stamp }),
      output: made,
      access: [newPost],
    },
    place: {
      title: "Post under a key and a code that may both be taken, without a handler",
      input: z.strictObject({ id: z.string(), rank: z.int(), code: z.string(), stamp }),
      output: made,
      access: [{ object: "post/{id}", mode: "create" }],
    },
    prune: {
      title: "Delete one's highest posts",
      input: z.strictObject({ stamp }),
      output: z.int(),
      access: [{ query: "post", where: { author: "{$user}" }, limit: PRUNED_MAX, mode: "delete", as: "own" }],
    },
    password: {
      title: "Change one's password",
      allow: ["user"],
      account: { action: "update", password: "password" },
      input: z.strictObject({ password: secret(z.string()), stamp }),
      output: z.strictObject({}),
      access: [],
    },
  },
  genesis: [
    ...MEMBERS.map((id) => ({ object: `member/${id}`, value: { name: id.toUpperCase() } })),
    ...MEMBERS.map((id) => ({ object: `$credential/${id}`, value: { verifier: "first" } })),
    { object: HIDDEN_MEMBER, value: { name: "Hidden" } },
    ...FIRST_POSTS.map((post) => ({ object: `post/${post.id}`, value: post })),
  ],
});

const routines = defineAcceptance<typeof definition>({
  read: {
    reply: ({ data: { page }, before }) => ({
      rows: page.map(({ id, author }) => `${id} by ${before.get(`member/${author}`)?.name}`),
      count: page.count,
    }),
  },
  post: {
    accept: all(
      resultsIn(({ newId, user, input, after }) => ({
        [`post/${newId()}`]: { id: newId(), author: user, rank: input.rank, code: after.get(`post/${newId()}`)?.code },
      })),
      emits(({ newId }) => [{ name: "posted", payload: { id: newId() } }]),
    ),
    reply: ({ newId, after }) => ({ id: newId(), code: after.get(`post/${newId()}`)?.code ?? "" }),
  },
  claim: {
    refusals: { taken: ({ data }) => data.holder !== null },
    accept: resultsIn(({ newId, user, input: { rank, code } }) => ({
      [`post/${newId()}`]: { id: newId(), author: user, rank, code },
    })),
    reply: ({ newId, input }) => ({ id: newId(), code: input.code }),
  },
  reserve: {
    accept: resultsIn(({ newId, user, input: { rank, code } }) => ({
      [`post/${newId()}`]: { id: newId(), author: user, rank, code },
    })),
    reply: ({ newId, after }) => ({ id: newId(), code: after.get(`post/${newId()}`)?.code ?? "" }),
  },
  place: {
    change({ user, input: { id, rank, code } }) {
      if (rank === BUGGY_RANK) throw new RangeError("an unlucky rank");
      return { [`post/${id}`]: { id, author: user ?? "", rank, code } };
    },
    reply: ({ input: { id, code } }) => ({ id, code }),
  },
  prune: {
    accept: resultsIn(({ data }) => Object.fromEntries(data.own.map(({ id }) => [`post/${id}`, null]))),
    reply: ({ data }) => data.own.length,
  },
  password: { accept: resultsIn(() => ({})), reply: () => ({}) },
});

function compiled(written: ContractDefinition): ContractJson {
  const contract = compileContract(written);
  if (!contract.ok) throw new Error(`the board's contract: ${JSON.stringify(contract.error)}`);
  return contract.value;
}

export function withRoutines(contract: ContractJson): AcceptanceApplication {
  const application = prepareAcceptance(contract, routines, { post: { 2: (post: Post) => post } });
  if (!application.ok) throw new Error(`the board's acceptance tests: ${JSON.stringify(application.error)}`);
  return application.value;
}

/** How a version differs from the plain board. All serve clients alike. */
export interface Variant {
  /** `prune` has an index of its own, so that the replicas keep the two that `read` queries. */
  readonly isLocal: boolean;
  /** For a second schema version, all of whose indexes have to be built: its unique entries. */
  readonly unique?: readonly (readonly string[])[];
}

export function contractOf({ isLocal, unique }: Variant): ContractJson {
  const { member, post } = definition.objects;
  const { read, prune } = definition.operations;
  const own = { by: ["author"], order: ["-rank", "id"] };
  const byAuthor = { ...post.indexes.byAuthor, ...(unique && { sum: ["rank"] }) };
  const indexes = { ...post.indexes, byAuthor, ...(isLocal && { own }) };
  const objects = { member, post: { ...post, indexes, ...(unique && { version: 2, reindex: true, unique }) } };
  const operations = {
    ...definition.operations,
    read: { ...read, access: [{ ...read.access[0], order: ["-rank"] }, read.access[1]] },
    prune: { ...prune, access: [{ ...prune.access[0], order: isLocal ? own.order : ["-rank"] }] },
  };
  const contract = compiled({ ...definition, objects, operations, ...(unique && { version: 2, genesis: [] }) });
  return isLocal ? withoutLocalPages(withLocalIndexes(contract)) : contract;
}
