/** Whether a test finds no failure. One that throws does not accept. */
export function isAccepted(findFailure: () => unknown): boolean {
  try {
    return findFailure() === undefined;
  } catch {
    return false;
  }
}
