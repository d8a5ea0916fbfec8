/** Calls to providers: what the follow-up operation gets, and how that is stored until it has run. */
import { z } from "zod";

export const CALL_DETAIL_LENGTH_MAX = 500;

const failure = z.strictObject({
  /**
   * `rejected`: the provider refused the request. With the others it may have carried it out: its response did not match the
   * schema, it gave none in any attempt, or an operator discarded the call.
   */
  reason: z.enum(["rejected", "invalid-response", "unavailable", "discarded"]),
  /** Of the last HTTP response, if there was one. */
  status: z.int().nullable(),
  detail: z.string().max(CALL_DETAIL_LENGTH_MAX),
});

export type CallFailure = z.output<typeof failure>;

/** The outcome of a call. With a `failure`, `response` is null. */
export const CALL_OUTCOME = z.strictObject({ response: z.unknown(), failure: failure.nullable() });
export type CallOutcome = z.output<typeof CALL_OUTCOME>;

/** The input schema of a call's follow-up operation: the payload as `request`, and either `response` or `failure`. */
export const callResult = <Payload extends z.ZodType, Response extends z.ZodType>(call: {
  readonly payload: Payload;
  readonly response: Response;
}) => z.object({ request: call.payload, response: call.response.nullable(), failure: failure.nullable() });

export const followUpInput = (request: unknown, { response, failure }: CallOutcome): unknown => ({
  request,
  response,
  failure,
});
