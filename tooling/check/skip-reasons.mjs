/** A vitest reporter that copies why a test skipped itself into its metadata, which the JSON report includes. */

export default class SkipReasons {
  /** @param {readonly import("vitest/node").TestModule[]} modules */
  onTestRunEnd(modules) {
    for (const test of modules.flatMap(({ children }) => [...children.allTests("skipped")])) {
      const result = test.result();
      // A test that a filter left out has no note.
      if (result.state === "skipped" && result.note) Object.assign(test.meta(), { skippedBecause: result.note });
    }
  }
}
