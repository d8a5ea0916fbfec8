/** Runs the work that it is given one piece at a time, in order. A failure does not hold up the next piece. */
export function serialQueue(): <Result>(work: () => Promise<Result>) => Promise<Result> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}

/** The result of the work, or the fallback if it takes longer. The work is not cancelled. */
export function withTimeout<Result>(work: Promise<Result>, timeoutMs: number, fallback: Result): Promise<Result> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, timeoutMs, fallback);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Returns a function that starts the work, unless it is running already, and resolves when that run has ended. */
export function singleFlight(work: () => Promise<unknown>, onError: (error: unknown) => void = () => undefined) {
  let running: Promise<unknown> | undefined;
  return async (): Promise<void> => {
    running ??= work()
      .catch(onError)
      .finally(() => {
        running = undefined;
      });
    await running;
  };
}
