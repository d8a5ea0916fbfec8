/** Runs the application's code where an error only means that it has no answer. */

/** The result, or undefined if the function throws. */
export function attempt<Value>(run: () => Value): Value | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

/** Whether a test finds no failure. A test that throws does not accept. */
export const isAccepted = (findFailure: () => unknown): boolean => attempt(() => findFailure() === undefined) ?? false;
