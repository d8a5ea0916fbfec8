/** Seeded queries over every type that an index accepts give the same results as SQL does on a real PostgreSQL. */
import { join } from "node:path";
import {
  type ContractJson,
  compileContract,
  factsOfTicket,
  resolveScope,
  StoredData,
} from "@redoubt/application/internal";
import * as fc from "fast-check";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { z } from "zod";
import { type RunningPostgres, startPostgres } from "../adapters/postgres/index.ts";
import { makeFastTestFolder, removeTestFolder } from "../adapters/postgres/test-folders.ts";

const SEED = Number(process.env.PROPERTY_SEED ?? 1);
const QUERIES = 10_000;
const ROWS = 700;

/** Code units on both sides of the surrogates, whose order differs from that of their code points. */
const letters = fc.string({ unit: fc.constantFrom(..."aB é\ud7ff\ue000ｚ\uffff🎉🏿𐀀"), maxLength: 3 });
/** Lengths around those at which an index and a cursor cut a string. */
const stems = ["x".repeat(126), `${"x".repeat(127)}🎉`, "🎉".repeat(63), "ｚ".repeat(383), "ü".repeat(767)];
const text = fc.oneof(
  letters,
  fc.tuple(fc.constantFrom(...stems), letters).map((parts) => parts.join("")),
);
const fraction = fc.constantFrom("", "", ".0", ".000", ".1", ".10", ".100001", ".25", ".999999");
const clock = (hours: readonly string[]): fc.Arbitrary<string> =>
  fc.tuple(fc.constantFrom(...hours), fc.constantFrom(":00", ":01", ":59")).map((parts) => parts.join(""));
const seconds = fc.tuple(fc.constantFrom(":00", ":05", ":10", ":59"), fraction).map((parts) => parts.join(""));
const day = fc.constantFrom("1969-12-31", "2024-02-28", "2024-02-29", "2024-03-01", "2024-03-10", "9999-12-31");
const moment = (...rest: fc.Arbitrary<string>[]): fc.Arbitrary<string> =>
  fc.tuple(day, clock(["T00", "T10", "T23"]), ...rest).map((parts) => parts.join(""));
const zone = fc.constantFrom("Z", "+00:00", "+01:00", "-01:00", "+13:00", "-10:00", "+05:45", "-15:59");
const optional = (value: fc.Arbitrary<string>): fc.Arbitrary<string> => fc.oneof(value, fc.constant(""));
const TEXT = 'text COLLATE "C"';

interface Column {
  readonly schema: z.ZodType;
  readonly sql: string;
  readonly values: fc.Arbitrary<unknown>;
}

const COLUMNS = {
  text: { schema: z.string(), sql: TEXT, values: text },
  state: { schema: z.enum(["open", "Paid", "void"]), sql: TEXT, values: fc.constantFrom("open", "Paid", "void") },
  uuid: {
    schema: z.uuid(),
    sql: "uuid",
    values: fc.constantFrom(...(await fc.sample(fc.uuid(), { seed: SEED, numRuns: 20 }))),
  },
  whole: { schema: z.int(), sql: "bigint", values: fc.oneof(fc.integer({ min: -3, max: 12 }), fc.maxSafeInteger()) },
  ratio: { schema: z.number(), sql: "float8", values: fc.constantFrom(-1e300, -2.5, 0, 1e-7, 0.1, 0.3, 2, 10, 1e21) },
  flag: { schema: z.boolean(), sql: "boolean", values: fc.boolean() },
  day: { schema: z.iso.date(), sql: "date", values: day },
  fixed: { schema: z.iso.datetime({ precision: 3 }), sql: "timestamptz", values: moment(fc.constant(":00.120Z")) },
  utc: { schema: z.iso.datetime(), sql: "timestamptz", values: moment(seconds, fc.constant("Z")) },
  zoned: { schema: z.iso.datetime({ offset: true }), sql: "timestamptz", values: moment(seconds, zone) },
  wall: {
    schema: z.iso.datetime({ local: true }),
    sql: "timestamp",
    values: moment(optional(fc.tuple(seconds, fc.constantFrom("", "Z")).map((parts) => parts.join("")))),
  },
  clock: {
    schema: z.iso.time(),
    sql: "time",
    values: fc.tuple(clock(["00", "10"]), optional(seconds)).map((parts) => parts.join("")),
  },
} satisfies Record<string, Column>;
type Name = keyof typeof COLUMNS;
const NAMES = Object.keys(COLUMNS) as Name[];

interface Index {
  readonly by: readonly (Name | "tags")[];
  readonly order: readonly string[];
}

const GROUPED: readonly Index[] = [
  ...(["text", "state", "uuid", "whole", "ratio", "flag", "day", "fixed", "tags"] as const).map((name, at) => ({
    by: [name],
    order: [["-utc"], ["zoned"], ["-text"]][at % 3] as string[],
  })),
  { by: ["flag", "tags"], order: [] },
  { by: ["state", "flag"], order: ["text", "-clock"] },
];
const INDEXES: readonly Index[] = [
  ...NAMES.flatMap((name) => [name, `-${name}`]).map((field) => ({ by: [], order: [field] })),
  ...[
    ["flag", "-text"],
    ["-text", "whole"],
    ["-utc", "text"],
    ["zoned", "-ratio", "clock"],
    ["-day", "-wall"],
  ].map((order) => ({ by: [], order })),
  ...GROUPED,
];
const fieldOf = (order: string): Name => order.replace("-", "") as Name;

const OPERATORS = { min: ">=", above: ">", max: "<=", below: "<" };
type Bounds = readonly ["min" | "above", "max" | "below"];
const BOUNDS = (["min", "above"] as const).flatMap((low): Bounds[] => [
  [low, "max"],
  [low, "below"],
]);

const SORTS = { newest: ["-day"], largest: ["-whole", "flag"] };

/** One object type for each index, all with the same rows. */
function contractOf(): ContractJson {
  const fields = Object.fromEntries(NAMES.map((name) => [name, COLUMNS[name].schema.nullish()]));
  const schema = z.object({ ...fields, tags: z.array(z.string()).nullish() });
  const read = { title: "Read", readOnly: true, output: z.null() };
  const paging = { limit: "{limit}", offset: "{offset}", after: "{after}", count: true, as: "found" };
  const operations = INDEXES.flatMap(({ by, order: [first] }, at) => {
    const bound = first === undefined ? z.null().optional() : COLUMNS[fieldOf(first)].schema.nullish();
    const filters = by.map((name) => [name, name === "tags" ? z.string() : z.array(COLUMNS[name].schema.nullable())]);
    const input = z.object({
      ...Object.fromEntries(filters),
      min: bound,
      max: bound,
      limit: z.int(),
      offset: z.int(),
      after: z.string().optional(),
    });
    const where = Object.fromEntries(by.map((name) => [name, name === "tags" ? "{tags}" : `{${name}[]}`]));
    const queries = BOUNDS.map(([low, high]) => {
      const query = { query: `row${at}`, where, ...paging, ...(first && { [low]: "{min}", [high]: "{max}" }) };
      return [`query${at}-${low}-${high}`, { ...read, input, access: [query] }];
    });
    const distinct = DISTINCT_LIMITS.map((limit) => [
      `distinct${at}-${limit}`,
      { ...read, input: z.object({}), access: [{ distinct: `row${at}`, field: by[0], limit, as: "found" }] },
    ]);
    return [...queries, ...(by.length > 0 ? distinct : [])];
  });
  const objects = INDEXES.map((index, at) => [`row${at}`, { key: "{id}", schema, indexes: { index } }]);
  const ledger = {
    key: "{id}",
    schema: schema.extend({ code: z.string(), cents: z.int().nullable() }),
    unique: [["code"]],
    indexes: Object.fromEntries(
      Object.entries(SORTS).map(([name, order]) => [name, { by: ["state"], order, sum: ["cents"] }]),
    ),
  };
  const sorted = { query: "ledger", where: { state: "{states[]}" }, sort: "{sort}", orders: SORTS, sum: ["cents"] };
  const states = z.array(COLUMNS.state.schema.nullable());
  const choice = z.object({ states, sort: z.enum(Object.keys(SORTS)).optional(), after: z.string().optional() });
  const lookUp = { find: "ledger", where: { code: "{codes[]}" }, as: "found" };
  const others = {
    totals: { ...read, input: choice, access: [{ ...sorted, limit: 5, after: "{after}", count: true, as: "found" }] },
    find: { ...read, input: z.object({ codes: z.array(z.string()) }), access: [lookUp] },
  };
  const compiled = compileContract({
    name: "rows",
    title: "Rows",
    version: 1,
    objects: { ...Object.fromEntries(objects), ledger },
    operations: { ...Object.fromEntries(operations), ...others },
  });
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  return compiled.value;
}

const DISTINCT_LIMITS = [1, 2, 7, 30, 90, 200, 500];
const contract = contractOf();
const stored = new Map<string, string>();
const parsed = new Map<string, unknown>();
let folder: string;
let postgres: RunningPostgres;
let sql: pg.Client;

beforeAll(async () => {
  folder = await makeFastTestFolder();
  postgres = await startPostgres({ dataDirectory: join(folder, "postgres"), port: 0, databases: ["rows"] });
  sql = new pg.Client({ connectionString: postgres.url("rows") });
  await sql.connect();
  const columns = NAMES.map((name) => `"${name}" ${COLUMNS[name].sql}`);
  await sql.query(
    `CREATE TABLE rows (id ${TEXT} PRIMARY KEY, tags text[] COLLATE "C", code text, cents bigint, ${columns.join()})`,
  );
  const fields = Object.fromEntries(NAMES.map((name) => [name, fc.option<unknown>(COLUMNS[name].values, { freq: 8 })]));
  const row = fc.record(
    { ...fields, tags: fc.option(fc.array(text, { maxLength: 3 })) },
    { requiredKeys: NAMES.slice(4) as never[] },
  );
  // Updates and deletions leave separators in the trees whose rows are gone.
  const writes = await fc.sample(fc.tuple(fc.nat(ROWS), fc.option(row, { freq: 6 })), {
    seed: SEED,
    numRuns: 2 * ROWS,
  });
  const data = new StoredData(contract);
  const rows = new Map<string, object | null>();
  for (let from = 0; from < writes.length; from += 50) {
    const batch = new Map(
      writes.slice(from, from + 50).map(([id, value], at) => {
        const cents = at % 7 === 0 ? null : (from - 600) * 1_000_003 + at;
        return [String(id), value && { ...value, code: `code-${from + at}`, cents }];
      }),
    );
    for (const [id, value] of batch) rows.set(id, value);
    for (const type of Object.keys(contract.objects)) {
      const own = [...batch].map(([id, value]) => ({ object: `${type}/${id}`, value: JSON.stringify(value) }));
      const derived = data.deriveIndexWrites(own, (object) => stored.get(object) ?? null);
      if (derived.kind === "failed") throw new Error(derived.detail);
      for (const { object, value } of [...own, ...derived.writes]) stored.set(object, value);
    }
  }
  for (const [object, value] of stored) parsed.set(object, JSON.parse(value));
  const live = [...rows].flatMap(([id, value]) => (value ? [{ ...value, id }] : []));
  await sql.query("INSERT INTO rows SELECT * FROM json_populate_recordset(null::rows, $1)", [JSON.stringify(live)]);
}, 120_000);

afterAll(async () => {
  await sql?.end();
  await postgres?.stop();
  await removeTestFolder(folder);
}, 120_000);

interface Found {
  readonly objects: string[];
  readonly values: unknown[];
  readonly count: number;
  readonly sums: unknown;
  readonly next: string | null;
}

const facts = factsOfTicket({ principal: "tester", now: 0, seed: "" });

/** A cold run starts with nothing loaded, as an execution server does, and must end with the same reads as a warm one. */
function ask(name: string, input: object, isCold: boolean): Found {
  const request = { contract, operation: contract.operations[name] as never, input: JSON.parse(JSON.stringify(input)) };
  const loaded = new Set<string>();
  for (;;) {
    const scope = resolveScope(request, facts, (object) =>
      isCold && !loaded.has(object) ? undefined : (parsed.get(object) ?? null),
    );
    if (scope.kind === "failed") throw new Error(scope.detail);
    if (scope.missing.length === 0) return scope.results.get("found") as unknown as Found;
    for (const object of scope.missing) loaded.add(object);
  }
}

type Input = Readonly<Record<string, unknown>> & { readonly limit: number; readonly offset: number };

function inputsOf({ by, order: [first] }: Index): fc.Arbitrary<Input> {
  const filters = by.map((name) => [
    name,
    name === "tags" ? text : fc.array(fc.option<unknown>(COLUMNS[name].values, { freq: 10 }), { maxLength: 5 }),
  ]);
  const given =
    first === undefined ? fc.constant(undefined) : fc.option<unknown>(COLUMNS[fieldOf(first)].values, { freq: 40 });
  const bound = fc.oneof(fc.constant(undefined), given);
  const offset = fc.oneof(fc.constant(0), fc.nat(by.length > 0 ? 10 : 300));
  return fc.record({
    ...Object.fromEntries(filters),
    min: bound,
    max: bound,
    limit: fc.integer({ min: 1, max: 40 }),
    offset,
  }) as never;
}

/** The keys of two pages and one more row, and the number of all matches. */
async function select(
  { by, order }: Index,
  input: Input,
  [low, high]: Bounds,
): Promise<{ keys: string[]; count: number }> {
  const parameters: unknown[] = [];
  const parameter = (value: unknown): string => `$${parameters.push(value)}`;
  const conditions = by.map((name) => {
    if (name === "tags") return `${parameter(input.tags)} = ANY(tags)`;
    const values = input[name] as unknown[];
    return `("${name}" = ANY(${parameter(values)})${values.includes(null) ? ` OR "${name}" IS NULL` : ""})`;
  });
  for (const [bound, operator] of [
    [input.min, OPERATORS[low]],
    [input.max, OPERATORS[high]],
  ])
    if (bound !== undefined) conditions.push(`"${fieldOf(order[0] ?? "")}" ${operator} ${parameter(bound)}`);
  const sorting = order.map(
    (field) => `"${fieldOf(field)}" ${field.startsWith("-") ? "DESC NULLS LAST" : "NULLS FIRST"}`,
  );
  const matches = `FROM rows WHERE ${["true", ...conditions].join(" AND ")}`;
  const page = `SELECT id ${matches} ORDER BY ${[...sorting, "id"].join()} LIMIT ${2 * input.limit + 1} OFFSET ${input.offset}`;
  return (await sql.query(`SELECT ARRAY(${page}) AS keys, (SELECT count(*)::int ${matches}) AS count`, parameters))
    .rows[0];
}

test(`${QUERIES} queries give the same rows, counts and following pages`, async () => {
  let filled = 0;
  for (const [at, index] of INDEXES.entries())
    for (const [run, input] of (
      await fc.sample(inputsOf(index), { seed: SEED + at, numRuns: QUERIES / INDEXES.length })
    ).entries()) {
      const bounds = BOUNDS[run % BOUNDS.length] as Bounds;
      const name = `query${at}-${bounds.join("-")}`;
      const { keys, count } = await select(index, input, bounds);
      const first = ask(name, input, run % 25 === 0);
      const second =
        first.next === null ? undefined : ask(name, { ...input, offset: 0, after: first.next }, run % 25 === 1);
      const pages = [first, second].map((page) => page?.objects.map((object) => object.split("/")[1]) ?? []);
      const { limit } = input;
      expect(
        { pages, count: first.count, hasMore: typeof second?.next === "string" },
        JSON.stringify({ index, input, bounds }),
      ).toEqual({
        pages: [keys.slice(0, limit), keys.slice(limit, 2 * limit)],
        count,
        hasMore: keys.length > 2 * limit,
      });
      if (keys.length > 0) filled++;
    }
  expect(filled).toBeGreaterThan(QUERIES / 2);
}, 600_000);

test("distinct gives the same values", async () => {
  for (const [
    at,
    {
      by: [name],
    },
  ] of INDEXES.entries())
    for (const limit of name === undefined ? [] : DISTINCT_LIMITS) {
      const column = name === "tags" ? "unnest(tags)" : `"${name}"`;
      const shown = name === "fixed" ? `to_char(value AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')` : "value";
      const values = `SELECT DISTINCT ${column} AS value FROM rows`;
      const { rows } = await sql.query(
        `SELECT to_json(${shown}) AS shown FROM (${values}) found ORDER BY value NULLS FIRST LIMIT ${limit}`,
      );
      for (const isCold of [false, true])
        expect(ask(`distinct${at}-${limit}`, {}, isCold).values, `${name}, ${limit}`).toEqual(
          rows.map((row) => row.shown),
        );
    }
});

const keysOf = ({ objects }: Found): unknown[] => objects.map((object) => object.split("/")[1]);

test("sums and an order that the input chooses give the same results", async () => {
  const states = fc.array(fc.option(COLUMNS.state.values), { maxLength: 4 });
  const inputs = fc.record({ states, sort: fc.constantFrom("newest", "largest", undefined) });
  for (const [run, input] of (await fc.sample(inputs, { seed: SEED, numRuns: 100 })).entries()) {
    const order = input.sort === "largest" ? "whole DESC NULLS LAST, flag NULLS FIRST" : '"day" DESC NULLS LAST';
    const matches = `FROM rows WHERE state = ANY($1)${input.states.includes(null) ? " OR state IS NULL" : ""}`;
    const page = `ARRAY(SELECT id ${matches} ORDER BY ${order}, id LIMIT 10) AS keys`;
    const totals = "count(*)::int AS count, json_build_object('cents', coalesce(sum(cents), 0)) AS sums";
    const { rows } = await sql.query(`SELECT ${page}, ${totals} ${matches}`, [input.states]);
    const first = ask("totals", input, run % 5 === 0);
    const rest = first.next === null ? [] : keysOf(ask("totals", { ...input, after: first.next }, false));
    expect({ keys: [...keysOf(first), ...rest], count: first.count, sums: first.sums }).toEqual(rows[0]);
  }
});

test("find with a list gives the same rows, in the order of the list", async () => {
  const code = fc.nat(2 * ROWS).map((number) => `code-${number}`);
  for (const [run, list] of (
    await fc.sample(fc.array(code, { maxLength: 30 }), { seed: SEED, numRuns: 100 })
  ).entries()) {
    const codes = [...list, ...list.slice(0, 2)];
    const { rows } = await sql.query("SELECT id FROM rows WHERE code = ANY($1) ORDER BY array_position($1, code)", [
      codes,
    ]);
    expect(keysOf(ask("find", { codes }, run % 5 === 0))).toEqual(rows.map(({ id }) => id));
  }
});
