/** Runs once when the server starts, before it handles requests. */
export async function register(): Promise<void> {
  // Next also compiles this file for its edge runtime, and drops the import only if it sees the variable itself.
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { ensureFirstAdministrator } = await import("./server/first-administrator");
    await ensureFirstAdministrator();
  }
}
