import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

/** A fixed amount of computation: so many steps of a generator, whatever the time they take. */
function compute(units: number): number {
  let value = 1;
  // Bound and result are small integers: without that V8 makes the loop over twice as slow in some processes.
  for (let step = 0, end = units | 0; step < end; step++) value = (Math.imul(value, 1_664_525) + 1_013_904_223) | 0;
  return value & 0xffff;
}

export default defineExecution<typeof contract>({
  async count(transaction, { caller, records, replyLength, units }) {
    // Its result is used, so that no compiler leaves the computation out.
    const computed = compute(units);
    for (const number of records) {
      const record = await transaction.get(`record/${caller}/${number}`);
      const [count = 0, ...others] = record?.numbers ?? [];
      transaction.set(`record/${caller}/${number}`, { numbers: [count + 1, ...others.slice(1), computed] });
    }
    return { counted: records.length, text: "x".repeat(replyLength) };
  },
});
