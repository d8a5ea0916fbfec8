/**
 * The built-in operations that put what a provider sent into the outbox. Their inputs come from the manager and the regulator, and
 * their tests accept nothing but those inputs, so an execution server cannot change a response or a webhook.
 */
import type { CallOutcome } from "../../authoring/calls.ts";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { EFFECT_LIMITS } from "../../model/contract/effect-contract.ts";
import { OUTBOX_TYPE, PAYLOAD_TYPE, RECEIPT_TYPE, RESULT_TYPE } from "../../model/contract/outbox.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import type { OutboxEntry, OutboxInput } from "../records/outbox-schemas.ts";

export interface StoredResult {
  readonly id: string;
  readonly outcome: CallOutcome;
}

interface Data {
  readonly entry: OutboxEntry | null;
  readonly result: StoredResult | null;
  readonly receipt: unknown;
  readonly expired: readonly { readonly id: string }[];
}

interface Request {
  readonly input: unknown;
  readonly data: unknown;
  readonly now: number;
}

/** Every object that a request may change, with its new value or null. Unless `isNew`, all of them stay as they are. */
type Plan = (request: Request) => {
  readonly isNew: boolean;
  readonly writes: readonly (readonly [object: `${string}/${string}`, value: unknown])[];
};

const resolving: Plan = ({ input, data }) => {
  const { id, outcome } = input as OutboxInput<"$outbox-resolve">;
  const { entry, result } = data as Data;
  return { isNew: entry !== null && result === null, writes: [[`${RESULT_TYPE}/${id}`, { id, outcome }]] };
};

const receiving: Plan = ({ input, data, now }) => {
  const { id, name, payload, keepMs } = input as OutboxInput<"$outbox-receive">;
  const { entry, receipt, expired } = data as Data;
  const progress = { state: "pending", due: now, attempts: 0, error: null, closedKeys: 0 } as const;
  return {
    // A failed delivery can outlast its receipt.
    isNew: receipt === null && entry === null,
    writes: [
      [`${RECEIPT_TYPE}/${id}`, { id, expiresAt: Math.min(EFFECT_LIMITS.atMax, now + keepMs) }],
      [`${OUTBOX_TYPE}/${id}`, { id, name, emittedBy: "webhook", emittedAt: now, ...progress } satisfies OutboxEntry],
      [`${PAYLOAD_TYPE}/${id}`, { payload }],
      ...expired.map((each) => [`${RECEIPT_TYPE}/${each.id}`, null] as const),
    ],
  };
};

const handlerOf =
  (plan: Plan) =>
  async (transaction: Transaction<ContractDefinition>, input: unknown, { data, now }: Omit<Request, "input">) => {
    const { isNew, writes } = plan({ input, data, now });
    for (const [object, value] of isNew ? writes : [])
      await (value === null ? transaction.delete(object) : transaction.create(object, value));
  };

const testOf =
  (plan: Plan) =>
  (view: AcceptanceView): CheckFailure | undefined => {
    const { isNew, writes } = plan(view);
    const { before, after } = view;
    const [wrong] =
      writes.find(([object, value]) => !jsonEqual(after.get(object), isNew ? value : before.get(object))) ?? [];
    return wrong && { check: "outbox", detail: `${wrong} does not match what the provider sent` };
  };

export const PROVIDER_HANDLERS: Readonly<Record<string, unknown>> = {
  "$outbox-resolve": handlerOf(resolving),
  "$outbox-receive": handlerOf(receiving),
};

export const PROVIDER_ROUTINES: Readonly<Record<string, AcceptanceRoutine>> = {
  "$outbox-resolve": {
    accept: testOf(resolving),
    reply({ input, data }) {
      const { entry, result } = data as unknown as Data;
      return { outcome: entry && (result ?? (input as OutboxInput<"$outbox-resolve">)).outcome };
    },
  },
  "$outbox-receive": {
    accept: testOf(receiving),
    reply: ({ input }) => ({ id: (input as OutboxInput<"$outbox-receive">).id }),
  },
};
