/** Fair queuing (docs/reference/limits.md): what requests cost, what administrators set, and what the regulator reports. */

export const callerClasses = ["anonymous", "new", "established", "client", "system"] as const;
export type CallerClass = (typeof callerClasses)[number];

/** The weights of the classes unless an administrator sets others. Callers and operations have 1. */
export const CLASS_WEIGHTS: Readonly<Record<CallerClass, number>> = {
  anonymous: 1,
  new: 1,
  established: 4,
  client: 4,
  system: 2,
};

export const loadScopes = ["caller", "class", "operation"] as const;
export type LoadScope = (typeof loadScopes)[number];

export type LoadPolicy = {
  readonly scope: LoadScope;
  /** A principal, a class or an operation. */
  readonly name: string;
  readonly weight?: number | undefined;
  /** For all of its requests together. */
  readonly rate?: { readonly limit: number; readonly seconds: number } | undefined;
};

/** Callers and operations that are listed by load, heaviest first. @limit Administration */
export const HEAVIEST_REPORTED_MAX = 20;

/** The reported rates are those of this many whole seconds before the present one. */
export const LOAD_WINDOW_SECONDS = 5;

export type LoadFigures = {
  readonly name: string;
  readonly costPerSecond: number;
  readonly requestsPerSecond: number;
  /** Refused with 429 by the queue or by a policy's rate. */
  readonly refusedPerSecond: number;
  readonly waiting: number;
  /** For how long its requests have been delayed in favour of lighter callers, or shed; 0 if they are not. */
  readonly heldBackSeconds: number;
};

export type LoadReport = {
  readonly classes: readonly LoadFigures[];
  readonly callers: readonly (LoadFigures & { readonly class: CallerClass })[];
  readonly operations: readonly LoadFigures[];
};

/** The queue for password hashes. */
export type PasswordLoad = {
  readonly waiting: number;
  /** For how long checks have had to wait for over a second; 0 if they do not. */
  readonly heldBackSeconds: number;
  /** How many addresses are waiting, and those with the most checks. */
  readonly addressCount: number;
  readonly addresses: readonly string[];
};

/** Replicas report whole thousandths of a cost unit, which is the cost of the smallest request. */
export const WORK_PER_UNIT = 1_000;

export const workOfReads = (objects: number, characters: number): number => 30 * objects + Math.ceil(characters / 100);
export const workOfWrites = (objects: number, characters: number): number => 500 * objects + Math.ceil(characters / 5);

export const CLASS_TITLES: Readonly<Record<CallerClass, string>> = {
  anonymous: "Anonymous callers",
  new: "New accounts",
  established: "Established users",
  client: "Clients with a key",
  system: "System work",
};

export const describeLoadPolicy = ({ weight, rate }: Pick<LoadPolicy, "weight" | "rate">): string =>
  [weight !== undefined && `weight ${weight}`, rate && `at most ${rate.limit} in ${rate.seconds} s`]
    .filter(Boolean)
    .join(", ");
