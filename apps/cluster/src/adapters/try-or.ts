const FAILED = Symbol("failed");

/** The result of `read`, or `fallback` if it throws: for a file that may be missing or a text that may be malformed. */
export function tryOr<Value, Fallback>(read: () => Value, fallback: Fallback): Value | Fallback {
  try {
    return read();
  } catch {
    return fallback;
  }
}

export const succeeds = (work: () => unknown): boolean => tryOr(work, FAILED) !== FAILED;
