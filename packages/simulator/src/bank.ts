/**
 * A small bank application for the simulator, written as data and pure functions so that the seed determines
 * everything. Every write leaves the request's stamp in the account and every reply lists the stamps it read, so a
 * checker can determine externally which version each reply was based on.
 *
 * Two operations are attacks: "plunder" makes any execution server produce a wrong state (a malformed request), and
 * "crash" kills the worker that runs it. A world's script may open further accounts, once each. A "bet" is a deposit
 * whose acceptance test is wrong for every other balance, so it may fail at first and pass later. A "pay" is
 * a deposit with three rules that its handler ignores: one about the amount, one about the caller, one about the account.
 */
import {
  type ApplicationPort,
  type DataPort,
  GENESIS_OPERATION,
  type Hasher,
  objectClusterOf,
  type OrdinaryInputs,
} from "@redoubt/protocol";
import { fail, ok, REPAIR_OPERATION } from "@redoubt/shared";

export const ACCOUNTS = 12;
export const OPENING_BALANCE = 1_000;
/** Accounts that do not exist initially and may be opened, numbered after the others. */
export const OPENABLE = 4;

/** Far more than all accounts hold together. */
const PLUNDERED = 1_000_000;

export interface Account {
  readonly balance: number;
  readonly stamp: string;
}

export interface BankInput {
  readonly account?: number;
  readonly from?: number;
  readonly to?: number;
  readonly accounts?: readonly number[];
  readonly amount?: number;
  /** Unique per client operation, the same on every retry. */
  readonly stamp: string;
}

/** Body of every reply: what was seen of each account before the operation. */
export interface BankReply {
  readonly seen: Readonly<Record<string, Account>>;
  /** Later versions of the bank put their name in every reply, and reject replies of other versions. */
  readonly version?: string;
}

export const FIRST_VERSION = "bank";
export const SECOND_VERSION = "bank-2";

export type BankOperation = "transfer" | "deposit" | "read" | "open" | "plunder" | "crash" | "bet" | "pay";

/** Operations that are held when quarantined, in worlds that hold requests. */
export const isHeld = (operation: string): boolean => operation === "plunder" || operation === "bet";

/** Operations that add their amount to one account. */
export const isDeposit = (operation: string): boolean => ["deposit", "bet", "pay"].includes(operation);

export const accountName = (account: number): string => `account/${account}`;

export const genesisAccount = (account: number): Account => ({ balance: OPENING_BALANCE, stamp: `genesis-${account}` });

/** What an account that nobody has opened looks like. */
const UNOPENED: Account = { balance: 0, stamp: "none" };

/** The initial stamp of every account that can ever exist. */
export const firstStamps = (): Map<string, string> =>
  new Map(
    Array.from({ length: ACCOUNTS + OPENABLE }, (_, account) => [
      accountName(account),
      (account < ACCOUNTS ? genesisAccount(account) : UNOPENED).stamp,
    ]),
  );

export const isReadOnly = (operation: string): boolean => operation === "read";

/** Objects an operation may touch, in a fixed order. */
export function accessOf(operation: string, input: BankInput): { object: string; mode: "read" | "write" | "create" }[] {
  const write = (account: number | undefined) => ({ object: accountName(account ?? 0), mode: "write" as const });
  if (operation === "transfer") return [write(input.from), write(input.to)];
  if (operation === "open") return [{ ...write(input.account), mode: "create" }];
  if (operation === "read")
    return (input.accounts ?? []).map((account) => ({ ...write(account), mode: "read" as const }));
  return [write(input.account)];
}

export interface ExecutionResult {
  readonly reply: { readonly status: number; readonly body: BankReply };
  readonly writes: readonly { readonly object: string; readonly value: Account }[];
}

/** What an honest worker computes. */
export function execute(
  operation: string,
  input: BankInput,
  provided: ReadonlyMap<string, Account | null>,
  version: string = FIRST_VERSION,
): ExecutionResult {
  const at = (account: number | undefined): Account => provided.get(accountName(account ?? 0)) ?? UNOPENED;
  const seen: Record<string, Account> = {};
  for (const { object } of accessOf(operation, input)) seen[object] = provided.get(object) ?? UNOPENED;
  const body = version === FIRST_VERSION ? { seen } : { seen, version };
  const reply = { status: 200, body };
  const write = (account: number | undefined, change: number) => ({
    object: accountName(account ?? 0),
    value: { balance: at(account).balance + change, stamp: input.stamp },
  });
  const amount = input.amount ?? 0;
  switch (operation) {
    case "transfer":
      if (at(input.from).balance < amount) return { reply: { status: 422, body }, writes: [] };
      return { reply, writes: [write(input.from, -amount), write(input.to, amount)] };
    case "open":
      if (provided.get(accountName(input.account ?? 0))) return { reply: { status: 422, body }, writes: [] };
      return { reply, writes: [write(input.account, 0)] };
    case "deposit":
    case "bet":
    case "pay":
      return { reply, writes: [write(input.account, amount)] };
    case "plunder":
      return { reply, writes: [write(input.account, PLUNDERED)] };
    default:
      return { reply, writes: [] };
  }
}

export interface AcceptanceRecord {
  readonly version: string;
  readonly principal?: string;
  readonly operation: string;
  readonly input: BankInput;
  readonly reads: ReadonlyMap<string, Account | null>;
  readonly writes: readonly { readonly object: string; readonly before: Account | null; readonly after: Account }[];
  readonly reply: { readonly status: number; readonly body: BankReply };
}

/** The acceptance test: recomputes what the operation must have done. Undefined when it passes, else the failed check. */
export function acceptanceFailure(record: AcceptanceRecord): string | undefined {
  // Every result of an attack fails, even one that an intruder's tampering has made harmless.
  if (record.operation === "plunder") return "conserves";
  // An honest request fails too if it read what an attack wrote.
  if ([...record.reads.values()].some((account) => (account?.balance ?? 0) >= PLUNDERED)) return "plausible";
  if (record.operation === "bet") {
    const before = record.reads.get(accountName(record.input.account ?? 0))?.balance ?? 0;
    if (before % 2 !== 0) return "even";
  }
  const broken = record.operation === "pay" ? brokenRuleOfPayment(record) : undefined;
  if (broken) return broken;
  const expected = execute(record.operation, record.input, record.reads, record.version);
  if (record.reply.status !== expected.reply.status) return "reply-status";
  if (stable(record.reply.body) !== stable(expected.reply.body)) return "reply-body";
  const after = record.writes.map(({ object, after: value }) => ({ object, value }));
  if (stable(sorted(after)) !== stable(sorted(expected.writes))) return "state-change";
  return undefined;
}

/** The only account that accepts negative payments. */
export const REFUND_ACCOUNT = 10;
/** Only honest clients may pay more. */
export const CALLER_LIMIT = 500;
/** An account whose stamp begins with this accepts only small payments. */
export const POISON = "poison-";

/** The handler of "pay" miscounts on an account whose stamp begins with this, whatever the input. */
export const TOXIC = "toxic-";
/** The stamp of the inputs with which the regulator compares a failing payment. */
export const ORDINARY = "ordinary";

export function ordinaryPayments(inputText: string): OrdinaryInputs {
  const { account = 0 } = JSON.parse(inputText) as BankInput;
  const on = (other: number): string[] => [canonical({ account: other, amount: 1, stamp: ORDINARY })];
  return { onSameObjects: on(account), onOtherObjects: on(account === 0 ? 1 : 0) };
}

function brokenRuleOfPayment({ input: { account = 0, amount = 0 }, principal = "", reads }: AcceptanceRecord) {
  if (amount < 0 && account !== REFUND_ACCOUNT) return "not-negative";
  if (amount > CALLER_LIMIT && !principal.startsWith("honest")) return "caller-limit";
  return amount > 100 && reads.get(accountName(account))?.stamp.startsWith(POISON) ? "account-limit" : undefined;
}

/** The contract of "pay", without which the learner would remove every field. */
export function paymentProblems(inputText: string): { field: string; expected: string }[] {
  const { account, amount, stamp } = JSON.parse(inputText) as Partial<BankInput>;
  const isValid = Number.isInteger(account) && Number.isInteger(amount) && typeof stamp === "string";
  return isValid ? [] : [{ field: "", expected: "an account, a whole amount and a stamp" }];
}

const sorted = <Item extends { object: string }>(items: readonly Item[]): Item[] =>
  [...items].sort((left, right) => (left.object < right.object ? -1 : 1));

const stable = (value: unknown): string =>
  JSON.stringify(value, (_key, inner: unknown) =>
    inner && typeof inner === "object" && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([left], [right]) => (left < right ? -1 : 1)))
      : inner,
  );

/** The canonical JSON of a value, as the client API and the worker's shell produce it. */
export const canonical = stable;

/** The bank as the cores see it. Accounts of even and odd numbers correlate to clusters of their own, as hashing decides. */
export function bankPort(hasher: Hasher, version: string = FIRST_VERSION): ApplicationPort {
  const genesis = new Map(
    Array.from({ length: ACCOUNTS }, (_, account) => [accountName(account), canonical(genesisAccount(account))]),
  );
  const known = firstStamps();
  return {
    version,
    data: BANK_DATA,
    evaluateAccess(operation, inputText) {
      if (operation === REPAIR_OPERATION)
        return ok(repairWrites(inputText).map(({ object }) => ({ object, mode: "write" as const })));
      const input = JSON.parse(inputText) as BankInput & { objects?: readonly string[] };
      if (operation === GENESIS_OPERATION) {
        const objects = input.objects ?? [];
        const unknown = objects.find((object) => !genesis.has(object));
        return unknown === undefined
          ? ok(objects.map((object) => ({ object, mode: "create" as const })))
          : fail(`objects: ${unknown} is not in the genesis`);
      }
      return ok(accessOf(operation, input));
    },
    clusterOf: (object) => (known.has(object) ? objectClusterOf(hasher, object) : undefined),
    isReadOnly,
    homeOf: () => undefined,
    deadlineMsOf: () => 500,
    genesisValue: (object) => genesis.get(object),
  };
}

const repairWrites = (inputText: string): { object: string; value: string }[] =>
  (JSON.parse(inputText) as { writes: { object: string; value: unknown }[] }).writes.map(({ object, value }) => ({
    object,
    value: canonical(value),
  }));

/** For derived reads and repairs. The bank has no queries and no indexes. */
const BANK_DATA: DataPort = {
  resolve({ operation }, inputText, read) {
    const access = accessOf(operation, JSON.parse(inputText) as BankInput);
    for (const { object } of access) read(object);
    return { kind: "resolved", access };
  },
  deriveIndexWrites: () => ({ kind: "derived", reads: [], writes: [] }),
  repair(inputText) {
    const writes = repairWrites(inputText);
    return { reply: { status: 200, body: canonical({ written: writes.length }) }, writes };
  },
};
