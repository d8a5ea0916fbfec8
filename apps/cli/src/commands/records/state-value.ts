/** `redoubt state value`: the value of an object's newest verified version. */
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

interface ValueOptions extends CommonOptions {
  readonly reason?: string;
  readonly unmask: boolean;
}

export function registerValue(state: Command): void {
  subcommand(state, "value", "print the value of an object's newest verified version (audited)")
    .argument("<object>", "object name as type/key, such as account/1")
    .option("--reason <text>", "reason to record in the audit log; required for administrators and with --unmask")
    .option("--unmask", "show sensitive and confidential fields too", false)
    .action(async (object: string, { data, json, reason, unmask }: ValueOptions) => {
      const value = await administer(data, async (administration) => {
        const { versions } = await administration.state.show.query({ object, limit: 1 });
        const newest = versions.findLast(({ status }) => status === "verified");
        if (newest === undefined) throw new CommandFailure(`${object} has no verified version`);
        return administration.state.value.mutate({ object, number: newest.number, c1: newest.c1, reason, unmask });
      });
      if (json) return printJson(value);
      print(value.text);
      note(`version ${value.number}${value.deleted ? " deletes the object" : ""}`);
    });
}
