/** A process that bundles the same folder after each edit repeats only the steps whose input has changed. */

let steps: Map<string, { readonly input: string; readonly result: unknown }> | undefined;

/** Other processes bundle once, and keep nothing. */
export function keepSteps(): void {
  steps ??= new Map();
}

export const keepsSteps = (): boolean => steps !== undefined;

/**
 * The result of the step's previous run if that had the same input. A step that throws is run again.
 * @param input everything that the result depends on
 */
export async function keptStep<Value>(
  name: string,
  input: string,
  run: () => Value | Promise<Value>,
  mayKeep: (result: Value) => boolean = () => true,
): Promise<Value> {
  const previous = steps?.get(name);
  if (previous?.input === input) return previous.result as Value;
  const result = await run();
  if (mayKeep(result)) steps?.set(name, { input, result });
  return result;
}
