/** Entry point of the `redoubt` command. Exit codes: 0 success, 1 refused or failed, 2 invalid usage. */
import { CommanderError } from "commander";
import { CommandFailure } from "./failure.ts";
import { noteInvocation } from "./invocation.ts";
import { note, outputClosed } from "./output.ts";
import { buildProgram } from "./program.ts";

// The reader may have closed the pipe (`redoubt status | head`) or the terminal.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE" && error.code !== "EIO") throw error;
  outputClosed();
});
process.stderr.on("error", () => undefined);

try {
  await buildProgram().hook("preAction", noteInvocation).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : 2;
  else {
    const message = error instanceof Error ? error.message : String(error);
    if (message !== "") note(`redoubt: ${message}`);
    process.exitCode = error instanceof CommandFailure ? error.exitCode : 1;
  }
}
