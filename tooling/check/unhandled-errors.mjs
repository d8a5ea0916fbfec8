/** A vitest reporter that saves the first error thrown outside a test, which the JSON report leaves out. */
import { writeFileSync } from "node:fs";

const MAX_CHARACTERS = 600;

export default class UnhandledErrors {
  /**
   * @param {unknown} _modules
   * @param {readonly { message: string, stack?: string, VITEST_TEST_PATH?: string }[]} errors
   */
  onTestRunEnd(_modules, [error]) {
    const path = process.env.REDOUBT_UNHANDLED_ERRORS;
    if (!error || !path) return;
    const text = `unhandled error during or before ${error.VITEST_TEST_PATH}: ${error.stack ?? error.message}`;
    writeFileSync(path, text.replace(/\s+/g, " ").slice(0, MAX_CHARACTERS));
  }
}
