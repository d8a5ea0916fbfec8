/** An operation that the manager and a node agent can ask of each other. Each side validates what it receives. */
import type { ZodType } from "zod";

export interface Operation<Input, Output> {
  readonly name: string;
  readonly input: ZodType<Input>;
  readonly output: ZodType<Output>;
  /** Running it twice does no harm, so its reply is not kept for a resent call. */
  readonly isRepeatable: boolean;
}

export const defineOperation = <Input, Output>(
  name: string,
  input: ZodType<Input>,
  output: ZodType<Output>,
  { isRepeatable = false } = {},
): Operation<Input, Output> => ({ name, input, output, isRepeatable });

/** After `timeout` the operation may or may not have run. `busy`: it did not run, because too many calls are open. */
export class CallError extends Error {
  readonly reason: "timeout" | "failed" | "busy";

  constructor(reason: CallError["reason"], message: string) {
    super(message);
    this.name = "CallError";
    this.reason = reason;
  }
}

export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
