/**
 * The tRPC foundation of the administration interface: every procedure is built from `read` or `change`, and both check the
 * permission first, so there is no way to write one that forgets to. `change` records the request in the audit log after its input
 * was found valid and before the procedure's own code runs (I12); when the entry cannot be written, nothing happens.
 * The outcome is added to the entry before the caller gets the answer. A change that is repeated with its idempotency key
 * gets that answer again, and leaves no second entry.
 */
import { initTRPC, TRPCError } from "@trpc/server";
import superjson, { type SuperJSONResult } from "superjson";
import { ZodError, type ZodType } from "zod";
import {
  type Actor,
  AdministrationError,
  type AdministrationErrorCode,
  type AuditCompletion,
  type AuditTrail,
  completionOf,
} from "./actor.ts";
import { type FieldAtFault, fieldsAtFault } from "./field-errors.ts";
import type { ChangeOutcome, Idempotency } from "./idempotency.ts";
import { deniedToTokens, isAllowed, type Permission, permissions } from "./permissions.ts";
import { type Translation, VERBATIM } from "./pseudonyms.ts";

export interface AdministrationContext {
  /** Null if the caller presented no valid token. */
  actor: Actor | null;
  audit: AuditTrail;
  /** Absent for the manager's own calls. */
  pseudonyms?: Translation | undefined;
  idempotency?: Idempotency | undefined;
  /** In bytes. */
  maxBodySize?: number;
}

export interface ProcedureMeta {
  permission: Permission;
  audited: boolean;
}

const detailLengthMax = 4096;
/** Input fields that are never written to the audit log. `content` is an application's code. */
const secretFields: ReadonlySet<string> = new Set(["code", "content", "header", "key", "password", "secret"]);

const trpcCodes = {
  "not-found": "NOT_FOUND",
  invalid: "BAD_REQUEST",
  conflict: "CONFLICT",
  refused: "PRECONDITION_FAILED",
  unavailable: "SERVICE_UNAVAILABLE",
} as const satisfies Record<AdministrationErrorCode, TRPCError["code"]>;

/** Nesting depth of the input of an administrative call. @limit Sizes */
const INPUT_DEPTH_MAX = 64;

const isWithin = (value: unknown, depth: number): boolean =>
  typeof value !== "object" || (depth > 0 && Object.values(value ?? {}).every((inner) => isWithin(inner, depth - 1)));

function readInput(sent: SuperJSONResult): unknown {
  if (isWithin(sent, INPUT_DEPTH_MAX + 1)) return superjson.deserialize(sent);
  throw new TRPCError({ code: "BAD_REQUEST", message: `input: expected at most ${INPUT_DEPTH_MAX} levels of nesting` });
}

const t = initTRPC
  .context<AdministrationContext>()
  .meta<ProcedureMeta>()
  .create({
    transformer: { input: { serialize: superjson.serialize, deserialize: readInput }, output: superjson },
    isDev: false,
    errorFormatter({ shape, error, ctx }) {
      const fields = error.cause instanceof ReplayedFailure ? error.cause.fields : fieldsAtFault(error.cause);
      const { stack: _stack, ...data } = shape.data;
      const isTooLarge = error.code === "PAYLOAD_TOO_LARGE" && ctx?.maxBodySize !== undefined;
      const message = isTooLarge ? `The body must not exceed ${ctx.maxBodySize} bytes.` : describe(error, fields);
      return { ...shape, message, data: { ...data, fields } };
    },
  });

type Failure = Extract<ChangeOutcome, { ok: false }>;

/** The failure of an earlier call with the same idempotency key. */
class ReplayedFailure extends Error {
  readonly fields: FieldAtFault[];
  constructor({ message, fields }: Failure) {
    super(message);
    this.fields = [...fields];
  }
}

function describe(error: TRPCError, fields: FieldAtFault[]): string {
  if (error.cause instanceof ZodError) return fields.map(({ field, expected }) => `${field}: ${expected}`).join("; ");
  if (error.code === "INTERNAL_SERVER_ERROR") return "The manager could not complete the call; see its log.";
  return error.message;
}

/** Converts an `AdministrationError` to a response. Any other error stays an internal error without detail. */
const translateFailures = t.middleware(async ({ next }) => {
  const result = await next();
  if (!result.ok && result.error.cause instanceof AdministrationError) {
    const { cause } = result.error;
    throw new TRPCError({ code: trpcCodes[cause.code], message: cause.message, cause });
  }
  return result;
});

const authorise = t.middleware(({ ctx, meta, next }) => {
  if (ctx.actor === null)
    throw new TRPCError({ code: "UNAUTHORIZED", message: "Log in first, or send a valid API token." });
  // Default deny: nobody may call a procedure that has no permission.
  if (meta === undefined) throw new TRPCError({ code: "FORBIDDEN", message: "No role is permitted to do this." });
  if (!isAllowed(ctx.actor.role, meta.permission)) {
    const allowed = permissions[meta.permission].join(", ");
    const message = `Your role (${ctx.actor.role}) may not do this; it requires one of: ${allowed}.`;
    throw new TRPCError({ code: "FORBIDDEN", message });
  }
  if (ctx.actor.via === "token" && deniedToTokens.includes(meta.permission))
    throw new TRPCError({
      code: "FORBIDDEN",
      message:
        "An API token cannot manage tokens or users, or rotate secrets. Use the console, or run the command on the manager's host without a token.",
    });
  return next({ ctx: { ...ctx, actor: ctx.actor } });
});

/** These carry the application's own data or code, or entries that a hash chain covers. */
const UNTRANSLATED = /^(audit\.\w+|applications\.upload|data\.exportPage|effects\.resolve|history\.feed)$/;

const translationOf = ({ pseudonyms }: AdministrationContext, path: string): Translation =>
  (!UNTRANSLATED.test(path) && pseudonyms) || VERBATIM;

/** Procedures work with hashes, and callers with their pseudonyms. */
const pseudonymise = t.middleware(async ({ ctx, path, getRawInput, next }) => {
  const translation = translationOf(ctx, path);
  const result = await next({ getRawInput: async () => translation.reveal(await getRawInput()) });
  if (result.ok) return { ...result, data: translation.conceal(result.data) };
  for (const error of [result.error, result.error.cause])
    if (error instanceof TRPCError || error instanceof AdministrationError)
      error.message = translation.conceal(error.message);
  return result;
});

function failureOf(error: TRPCError): Failure {
  const { cause } = error;
  const fields = fieldsAtFault(cause);
  if (cause instanceof AdministrationError)
    return { ok: false, code: trpcCodes[cause.code], message: cause.message, fields };
  return { ok: false, code: error.code, message: describe(error, fields), fields };
}

/** Every change has it. A `read` that stores something, such as a plan, adds it. */
export const runOnce = t.middleware(async ({ ctx: { actor, idempotency }, path, getRawInput, next }) => {
  if (actor === null || idempotency === undefined) return next();
  let own: Awaited<ReturnType<typeof next<object>>> | undefined;
  const { key, store } = idempotency;
  const outcome = await store.once({ actor, key, path, input: await getRawInput() }, async () => {
    own = await next();
    return own.ok ? { ok: true, data: own.data } : failureOf(own.error);
  });
  idempotency.onOutcome(own === undefined);
  // tRPC has no constructor for the result of a middleware that does not call the next one.
  if (own || outcome.ok) return own ?? (outcome as NonNullable<typeof own>);
  throw new TRPCError({ code: outcome.code, message: outcome.message, cause: new ReplayedFailure(outcome) });
});

const guarded = t.procedure.use(translateFailures).use(pseudonymise).use(authorise);

/** A procedure that changes nothing. */
export function read(permission: Permission) {
  return guarded.meta({ permission, audited: false });
}

/** The description of a change in its audit entry. */
interface Described {
  /** Default: the name of the procedure. */
  action?: string;
  subject: string;
  reason?: string | undefined;
  /** Default: the input. */
  detail?: object;
  /** One line for readers. The procedure can replace it with `ctx.summarise` once it knows what it did. */
  summary?: string | undefined;
}

const completionOfError = ({ code, cause, message }: TRPCError): AuditCompletion =>
  cause instanceof AdministrationError || code === "INTERNAL_SERVER_ERROR"
    ? completionOf(cause)
    : { outcome: "refused", error: message };

/** A test message reports its failure in an ordinary answer, and one that is queued or delayed has no outcome yet. */
function completionOfAnswer(answer: unknown): AuditCompletion {
  const { deliveryId, state } = (answer ?? {}) as { deliveryId?: unknown; state?: unknown };
  if (deliveryId === undefined || state === "sent") return { outcome: "succeeded" };
  return { outcome: state === "failed" ? "failed" : "unknown", error: `The message is ${String(state)}.` };
}

/** A procedure that changes something: authorised, input checked, deduplicated, audited, and only then run. */
export function change<Schema extends ZodType>(
  permission: Permission,
  schema: Schema,
  describeChange: (input: Schema["_output"]) => Described | Promise<Described>,
) {
  return guarded
    .meta({ permission, audited: true })
    .input(schema)
    .use(runOnce)
    .use(async ({ ctx, input, path, next }) => {
      const description = await describeChange(input as Schema["_output"]);
      const { action = path, subject, reason = null, summary } = description;
      const translation = translationOf(ctx, path);
      const detail = JSON.stringify(translation.conceal(description.detail ?? input), hideSecrets).slice(
        0,
        detailLengthMax,
      );
      const described = translation.conceal({ subject, reason, summary });
      const entry = await ctx.audit.append({ actor: ctx.actor, action, detail, ...described });
      let finalSummary = summary;
      const summarise = (text: string): void => {
        finalSummary = text;
      };
      const result = await next({ ctx: { summarise } });
      const completion = result.ok ? completionOfAnswer(result.data) : completionOfError(result.error);
      await entry.finish(translation.conceal({ ...completion, summary: finalSummary }));
      if (result.ok) await entry.confirm?.();
      return result;
    });
}

/** An alert URL is a credential: anyone who has it can post there. The entry's subject shows the destination. */
const isSecretAddress = (key: string, value: unknown): boolean =>
  key === "address" && typeof value === "string" && /^https?:/i.test(value);

function hideSecrets(key: string, value: unknown): unknown {
  return secretFields.has(key) || isSecretAddress(key, value) ? "•••" : value;
}

export const router = t.router;
