/**
 * What the service must hold, computed from the requests and the operator's decisions alone. It shares no code with the
 * product or the application. It is plain data, so a backup is a clone.
 */
export const ACCOUNTS = [..."abcdef"];
export const FIRST_PASSWORD = "first password";
export const branchOf = (id: string): string => (id < "d" ? "north" : "south");

export type Act =
  | { kind: "deposit" | "pay" | "event"; id: string; amount: number }
  | { kind: "terms"; days: number }
  | { kind: "subscribe" }
  | { kind: "transfer"; id: string; to: string; amount: number; wasRefused: boolean }
  | { kind: "invoice"; id: string; invoice: string; fee: number }
  | { kind: "password"; password: string };

/** `horizons`: how often history had been dropped when it was sent. */
export type Entry = Act & { key: string; requestId: string; horizons: number };

export interface Release {
  version: number;
  /** By how much each upgrade multiplies the stored balances. */
  factors: number[];
  order: "balance" | "-balance";
}

/** With a fee it redoes the requests, and otherwise it removes them. */
export interface Repair {
  id: number;
  requestIds: string[];
  /** A retry from beyond the horizon is another entry with the same request ID. */
  horizons: number;
  fee?: number;
  canBeUndone: boolean;
}

export interface Credential {
  kind: "session" | "client" | "api";
  name: string;
  secret: string;
  isRevoked: boolean;
}

export interface Model {
  entries: Entry[];
  /** Earlier entries can no longer be repaired. */
  repairableFrom: number;
  /** Those in effect. */
  repairs: Repair[];
  lastPlan: number;
  horizons: number;
  releases: (Release & { hash: string })[];
  active: Release;
  /** A session is named after the password with which it began. */
  credentials: Credential[];
  /** The names that one user has had. All but the last are erased. */
  names: string[];
}

export const emptyModel = (): Model => ({
  entries: [],
  repairableFrom: 0,
  repairs: [],
  lastPlan: 0,
  horizons: 0,
  releases: [],
  active: { version: 1, factors: [], order: "-balance" },
  credentials: [],
  names: [],
});

export const newestFactors = ({ releases }: Model): number[] => releases.at(-1)?.factors ?? [];

export const unitsOf = (factors: readonly number[]): number => factors.reduce((units, factor) => units * factor, 1);

export function repairedEntries({ entries, repairs }: Model, from = 0): Entry[] {
  return entries.slice(from).flatMap((entry) => {
    const repair = repairs.findLast(
      (each) => each.horizons === entry.horizons && each.requestIds.includes(entry.requestId),
    );
    if (!repair) return [entry];
    return repair.fee === undefined ? [] : [{ ...entry, fee: repair.fee }];
  });
}

/** In euros. */
export function balancesOf(model: Model): Record<string, number> {
  const balances = Object.fromEntries(ACCOUNTS.map((id) => [id, 0]));
  const add = (id: string, amount: number): void => {
    balances[id] = (balances[id] ?? 0) + amount;
  };
  for (const entry of repairedEntries(model))
    if (entry.kind === "deposit" || entry.kind === "pay" || entry.kind === "event") add(entry.id, entry.amount);
    else if (entry.kind === "invoice") add(entry.id, -entry.fee);
    else if (entry.kind === "transfer" && !entry.wasRefused && (balances[entry.id] ?? 0) >= entry.amount) {
      add(entry.id, -entry.amount);
      add(entry.to, entry.amount);
    }
  return balances;
}

/** For each reminder, the days between its subscription and the time at which it is due. Ascending. */
export function remindersOf(model: Model): number[] {
  const reminders: number[] = [];
  let days = 1;
  for (const entry of repairedEntries(model))
    if (entry.kind === "terms") days = entry.days;
    else if (entry.kind === "subscribe") reminders.push(days);
  return reminders.sort((one, other) => one - other);
}

export const passwordsIn = (entries: readonly Entry[]): string[] => [
  FIRST_PASSWORD,
  ...entries.flatMap((entry) => (entry.kind === "password" ? entry.password : [])),
];

export const passwordOf = (model: Model): string => passwordsIn(repairedEntries(model)).at(-1) ?? FIRST_PASSWORD;

export const isValid = (model: Model, { kind, name, isRevoked }: Credential): boolean =>
  !isRevoked && (kind !== "session" || name === passwordOf(model));
