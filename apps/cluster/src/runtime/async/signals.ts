import type { ServerProcess } from "../server-process.ts";

/** Shuts down gracefully on SIGTERM and SIGINT, and exits immediately on an uncaught error. */
export function handleSignals(server: ServerProcess): void {
  let isStopping = false;
  const end = (): void => {
    if (!isStopping) void server.stop().finally(() => process.exit(0));
    isStopping = true;
  };
  // An agent repeats the signal with each new order, which must not cut the last checkpoint short.
  process.on("SIGTERM", end);
  process.once("SIGINT", end);
  process.on("uncaughtException", (error) => {
    server.log.fatal({ error: error.stack }, "uncaught exception");
    process.exit(70);
  });
  process.on("unhandledRejection", (reason) => {
    server.log.fatal({ error: reason instanceof Error ? reason.stack : reason }, "unhandled rejection");
    process.exit(70);
  });
}
