/** Of the calling thread. Only the inspector's collection also shrinks the heap, and a session within the process opens no port. */
export async function collectGarbage(): Promise<void> {
  if (!process.features.inspector) return;
  const { Session } = process.getBuiltinModule("node:inspector/promises");
  const session = new Session();
  session.connect();
  try {
    await session.post("HeapProfiler.collectGarbage");
  } finally {
    // Disconnect outside the inspector's own callback.
    setImmediate(() => session.disconnect());
  }
}
