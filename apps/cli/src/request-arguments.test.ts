import { expect, test } from "vitest";
import { buildProgram } from "./program.ts";

test.each([[["42bfef"]], [["42bfef", "08f5bc"]]])("quarantine confirm receives %j as a list of IDs", async (ids) => {
  const program = buildProgram();
  const quarantine = program.commands.find((command) => command.name() === "quarantine");
  let received: unknown;
  quarantine?.commands
    .find((command) => command.name() === "confirm")
    ?.action((given) => {
      received = given;
    });
  await program.parseAsync(["quarantine", "confirm", ...ids, "--reason", "a test"], { from: "user" });
  expect(received).toEqual(ids);
});
