/**
 * Validates the flags of `redoubt up`. Errors name the flag and the expected value. An omitted flag stays absent here:
 * its value comes from the data folder (recorded.ts), and defaults apply only at the first start.
 */

import { LIMITS, SERVER_COMPONENTS, type ServerComponent } from "@redoubt/shared";
import { z } from "zod";
import { checkPeriods } from "../configuration-manager/cluster/settings/values.ts";
import { UsageError } from "../runtime/command-errors.ts";
import { DEFAULT_DEGREES, DEFAULT_SETTINGS } from "../runtime/configuration/defaults.ts";
import { idempotencyWindowOf, WINDOW_MS_MIN } from "../runtime/configuration/idempotency-window.ts";
import { listenerOptionsSchema } from "../runtime/configuration/listener-file.ts";
import { checkBudgets } from "../runtime/configuration/memory-budgets.ts";
import { remoteOptionsSchema } from "../runtime/configuration/remote-file.ts";
import { serversMax } from "../runtime/ports.ts";
import { hostOptionsSchema } from "./join/host-options.ts";

const SETTINGS = Object.keys(DEFAULT_SETTINGS);

const oneOf = (names: readonly string[]): string => `one of ${names.join(", ")} expected`;

const portBaseSchema = z
  .number("--port-base: a number expected")
  .int("--port-base: a whole number expected")
  .min(1024, "--port-base: at least 1024 expected")
  .max(32_668, "--port-base: at most 32668 expected, so that the block of 100 ports stays below 32768")
  .optional();

const optionsSchema = z.object({
  data: z.string().min(1, "--data: a folder expected"),
  application: z.string().min(1, "--app: a folder expected").optional(),
  /** The application that a first start uses if none is given. */
  defaultApplication: z.string().min(1),
  portBase: portBaseSchema,
  profile: z.enum(["optimized", "basic"], "--profile: optimized or basic expected").optional(),
  strictPaper: z.boolean("--strict-paper: no value expected").optional(),
  testing: z.object({ drills: z.boolean("--drills: no value expected").optional() }).default({}),
  /** Set by `redoubt dev` alone. */
  development: z.boolean().optional(),
  production: z.boolean("--production: no value expected").optional(),
  nodes: z
    .number("--nodes: a number expected")
    .int("--nodes: a whole number expected")
    .min(1, "--nodes: 1 to 20 expected")
    .max(20, "--nodes: 1 to 20 expected")
    .optional(),
  settings: z.record(z.string(), z.string().regex(/^\d{1,12}$/, "--setting: a whole number expected")).default({}),
  degrees: z.record(z.string(), z.number().int("--degree: a whole number expected")).default({}),
  door: listenerOptionsSchema.default({ trustProxy: [] }),
  host: hostOptionsSchema.default({}),
  remote: remoteOptionsSchema.optional(),
});

type Setting = keyof typeof DEFAULT_SETTINGS;

/** The given options, each valid on its own. */
export interface LaunchOptions extends Omit<z.infer<typeof optionsSchema>, "settings" | "degrees"> {
  readonly settings: Partial<Record<Setting, string>>;
  readonly degrees: Partial<Record<ServerComponent, number>>;
}

/** The configuration of a new cluster. */
export interface FirstStart {
  readonly profile: "optimized" | "basic";
  readonly strictPaper: boolean;
  readonly demo: boolean;
  readonly portBase: number;
  readonly nodes: number;
  readonly settings: Partial<Record<Setting, string>>;
  readonly degrees: Record<ServerComponent, number>;
}

const PORT_BASE = 7400;
const NODES = 5;

const checked = <Value>(parsed: z.ZodSafeParseResult<Value>): Value => {
  if (parsed.success) return parsed.data;
  throw new UsageError(parsed.error.issues.map(({ message }) => message).join("; "));
};

/** Throws UsageError. */
export const checkPortBase = (given: unknown): number | undefined => checked(portBaseSchema.safeParse(given));

/** Throws UsageError naming every flag that is invalid regardless of the data folder. */
export function checkOptions(given: unknown): LaunchOptions {
  const options = checked(optionsSchema.safeParse(given));
  for (const [name, value] of Object.entries(options.settings))
    if (!isAmong(SETTINGS, name)) throw new UsageError(`--setting ${name}=${value}: ${oneOf(SETTINGS)}`);
  for (const [component, count] of Object.entries(options.degrees)) {
    if (!isAmong(SERVER_COMPONENTS, component))
      throw new UsageError(`--degree ${component}=${count}: ${oneOf(SERVER_COMPONENTS)}`);
    checkDegree(component, count);
  }
  const settings: LaunchOptions["settings"] = options.settings;
  checkPeriods(settings);
  checkBudgets(settings);
  const windowMs = idempotencyWindowOf(settings);
  if (windowMs < WINDOW_MS_MIN || windowMs > LIMITS.idempotencyWindowMs)
    throw new UsageError(`--setting idempotencyWindowMs: ${WINDOW_MS_MIN} to ${LIMITS.idempotencyWindowMs} expected`);
  if (Number(settings.auditPercent ?? 0) > 100) throw new UsageError("--setting auditPercent: 0 to 100 expected");
  return { ...options, settings };
}

const isAmong = <Name extends string>(names: readonly Name[], name: string): name is Name =>
  (names as readonly string[]).includes(name);

/** The example bank is started to be tried out, and not for real clients. */
const isExample = ({ application, defaultApplication, production }: LaunchOptions): boolean =>
  (application ?? defaultApplication) === defaultApplication && !production;

/** Applies the defaults and checks that the options are consistent. */
export function firstStart(given: LaunchOptions): FirstStart {
  const degrees = { ...DEFAULT_DEGREES, ...given.degrees };
  checkAcceptance(given.settings, degrees["acceptance-test-server"]);
  return {
    profile: given.profile ?? "optimized",
    strictPaper: given.strictPaper ?? false,
    demo: isExample(given) && given.testing.drills !== false && given.host.address === undefined,
    portBase: given.portBase ?? PORT_BASE,
    nodes: given.nodes ?? (given.host.address === undefined ? NODES : 1),
    settings: given.settings,
    degrees,
  };
}

function checkAcceptance(settings: LaunchOptions["settings"], servers: number): void {
  const faults = Number(settings.acceptanceFaultsTolerated ?? DEFAULT_SETTINGS.acceptanceFaultsTolerated);
  if (servers < 2 * faults + 1)
    throw new UsageError(
      `--setting acceptanceFaultsTolerated=${faults}: needs 2a+1 servers, --degree acceptance-test-server=${2 * faults + 1} or more`,
    );
}

function checkDegree(component: ServerComponent, count: number): void {
  const flag = `--degree ${component}=${count}`;
  if (count < 1 || count > serversMax(component))
    throw new UsageError(`${flag}: 1 to ${serversMax(component)} expected`);
  const quorum = component === "state-replica" || component === "state-master";
  if (quorum && count % 2 === 0)
    throw new UsageError(
      `${flag}: an odd number expected (2f+1 tolerate f faults; ${count} tolerate no more than ${count - 1})`,
    );
}
