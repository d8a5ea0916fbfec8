/**
 * Validates the health report, the only message that an execution server may send to the manager, before any of it is
 * used. The sender is untrusted, so every field is bounded and its claims about other servers are ignored (I11).
 */
import {
  ATTEMPT_TARGET_LENGTH_MAX,
  ATTEMPTS_PER_REPORT_MAX,
  attemptActs,
  attemptWitnesses,
  CONFLICT_EXAMPLES_MAX,
  CONFLICTS_COUNTED_MAX,
  COUNTED_KINDS,
  callerClasses,
  HEAVIEST_REPORTED_MAX,
  HOLD_PRESSURES_MAX,
  holdScopes,
  FAILURE_DETAIL_MAX,
  LIMIT_WARNING_LENGTH_MAX,
  POLICY_REPORTS_MAX,
  limitNames,
  OPERATIONS_REPORTED_MAX,
  SERVER_CONDITIONS,
  type ServerHealthMessage,
  UNREADABLE_ID_DIGITS,
  UNREADABLE_IDS_MAX,
} from "@redoubt/shared";
import { z } from "zod";

const COUNTERS_MAX = 200;
const PROCESSES_MAX = 64;
const VIOLATIONS_MAX = 64;
const APPLICATIONS_MAX = 256;

const attempt = z.object({
  at: z.number(),
  act: z.enum(attemptActs),
  target: z.string().max(ATTEMPT_TARGET_LENGTH_MAX),
  witness: z.enum(attemptWitnesses),
  operation: z.string().min(1).max(200).nullable(),
  requestId: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .nullable(),
  count: z.int().positive().max(1_000_000),
});

const operationFigures = z.object({
  operation: z.string().max(200),
  requests: z.number(),
  requestsPerSecond: z.number(),
  clientErrors: z.number(),
  serverErrors: z.number(),
  p50Ms: z.number().nullable(),
  p99Ms: z.number().nullable(),
  slow: z.object({ p50Ms: z.number(), usualMs: z.number().positive() }).optional(),
});

const loadFigures = z.object({
  name: z.string().max(256),
  costPerSecond: z.number(),
  requestsPerSecond: z.number(),
  refusedPerSecond: z.number(),
  waiting: z.number(),
  heldBackSeconds: z.number(),
});

const load = z.object({
  classes: z.array(loadFigures).max(callerClasses.length),
  callers: z.array(loadFigures.extend({ class: z.enum(callerClasses) })).max(HEAVIEST_REPORTED_MAX),
  operations: z.array(loadFigures).max(HEAVIEST_REPORTED_MAX),
});

const passwords = z.object({
  waiting: z.number(),
  heldBackSeconds: z.number(),
  addressCount: z.number(),
  addresses: z.array(z.string().max(256)).max(HEAVIEST_REPORTED_MAX),
});

const holdPressure = z.object({
  scope: z.enum(holdScopes),
  name: z.string().max(256),
  held: z.int(),
  percent: z.int(),
  refused: z.int(),
});

const conflictTotal = z.object({
  operation: z.string().max(200),
  kind: z.enum(COUNTED_KINDS),
  objectType: z.string().max(256),
  name: z.string().max(256),
  first: z.string().max(64),
  total: z.int().positive(),
  applicationVersion: z.string().max(64),
  examples: z
    .array(z.object({ requestId: z.string().max(64), caller: z.string().max(256), at: z.int().min(0).max(8e15) }))
    .max(CONFLICT_EXAMPLES_MAX),
});

const refusedWebhooks = z.object({
  name: z.string().max(200),
  count: z.int(),
  status: z.int(),
  cause: z.string().max(500),
  isFailing: z.boolean(),
});

const policyReport = z.object({
  rule: z.string().max(80),
  operation: z.string().max(80),
  applicationVersion: z.string().max(64),
  requestId: z.string().max(128),
  detail: z.string().max(FAILURE_DETAIL_MAX),
  unreadable: z
    .object({ ids: z.array(z.string().max(UNREADABLE_ID_DIGITS)).max(UNREADABLE_IDS_MAX), caller: z.string().max(128) })
    .optional(),
});

const schema = z.object({
  kind: z.literal("serverHealth"),
  server: z.string().min(1).max(64),
  incarnation: z.string().max(64),
  pid: z.int().positive(),
  ready: z.boolean(),
  role: z.string().max(40),
  counters: z
    .record(z.string().max(100), z.number())
    .refine((counters) => Object.keys(counters).length <= COUNTERS_MAX, "too many counters"),
  processes: z.array(z.object({ name: z.string().min(1).max(96), pid: z.int().positive() })).max(PROCESSES_MAX),
  violations: z
    .array(z.object({ at: z.number(), peer: z.string().max(200), reason: z.string().max(500) }))
    .max(VIOLATIONS_MAX),
  operations: z
    .object({
      seconds: z.number().min(0).max(86_400),
      operations: z.array(operationFigures).max(OPERATIONS_REPORTED_MAX),
      load: load.optional(),
      passwords: passwords.optional(),
      conflicts: z.array(conflictTotal).max(CONFLICTS_COUNTED_MAX).optional(),
      neededReplicas: z.array(z.string().max(64)).max(64).optional(),
      holds: z.array(holdPressure).max(HOLD_PRESSURES_MAX).optional(),
    })
    .optional(),
  refusedWebhooks: z.array(refusedWebhooks).max(OPERATIONS_REPORTED_MAX).optional(),
  applications: z.array(z.string().max(64)).max(APPLICATIONS_MAX).optional(),
  condition: z.enum(SERVER_CONDITIONS).optional(),
  confinement: z.object({ means: z.array(z.string().max(80)).max(12), sentence: z.string().max(500) }).optional(),
  attempts: z.array(attempt).max(ATTEMPTS_PER_REPORT_MAX).optional(),
  limitWarnings: z
    .array(z.object({ limit: z.enum(limitNames), detail: z.string().max(LIMIT_WARNING_LENGTH_MAX) }))
    .max(limitNames.length)
    .optional(),
  policyReports: z.array(policyReport).max(POLICY_REPORTS_MAX).optional(),
});

/** Undefined unless it is a valid report about the sender itself. */
export function parseServerHealth(message: unknown, sender: string): ServerHealthMessage | undefined {
  const parsed = schema.safeParse(message);
  if (!parsed.success || parsed.data.server !== sender) return undefined;
  if (!sender.startsWith("execution-server-")) return { ...parsed.data, confinement: undefined, attempts: undefined };
  // An execution server may list only its own workers. Its accusations and its disk condition are ignored.
  const processes = parsed.data.processes.filter(({ name }) => name.startsWith(`${sender}/`));
  return { ...parsed.data, processes, violations: [], condition: undefined, policyReports: undefined };
}
