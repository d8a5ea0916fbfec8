/**
 * The evaluation's workload: an operation that reads and writes a given number of records of ten integers each, with a
 * string of any size in the request and in the reply, and a given amount of computation.
 */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

/** Of the most callers the evaluation has, and records that one request may name. */
const CALLERS = 10;
const RECORDS = 200;
const TEXT_MAX = 20_000;

const caller = z.int().min(1).max(CALLERS);
const text = z.string().max(TEXT_MAX);

export default defineContract({
  name: "evaluation",
  title: "Evaluation",
  version: 1,
  objects: {
    record: {
      title: "Record",
      key: "{caller}/{number}",
      correlation: "caller",
      schema: z.strictObject({ numbers: z.array(z.int()).length(10) }),
    },
  },
  operations: {
    count: {
      title: "Count up records of caller {caller}",
      input: z.strictObject({
        caller,
        records: z.array(z.int().min(1).max(RECORDS)).min(1).max(RECORDS),
        text,
        replyLength: z.int().min(0).max(TEXT_MAX),
        units: z.int().min(0).max(100_000_000),
      }),
      output: z.strictObject({ counted: z.int(), text }),
      access: [{ object: "record/{caller}/{records[]}", mode: "write", complete: true }],
      deadlineMs: 20_000,
    },
  },
  genesis: () =>
    Array.from({ length: CALLERS * RECORDS }, (_, index) => ({
      object: `record/${1 + Math.floor(index / RECORDS)}/${1 + (index % RECORDS)}`,
      value: { numbers: Array.from({ length: 10 }, () => 0) },
    })),
});
