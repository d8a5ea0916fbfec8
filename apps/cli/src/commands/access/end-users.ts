/** `redoubt end-user`: support for the users of the application. */
import { shellWord } from "@redoubt/shared";
import type { Command } from "commander";
import { apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson, printResult } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

export function registerEndUsers(program: Command): void {
  const users = program.command("end-user").description("find users of the application, and log them out");
  subcommand(users, "show", "find an end user and show their sanctions (audited); exits with 1 without a match")
    .argument("<text>", "a unique value such as the e-mail address, an ID, or the reference in an error")
    .action(show);
  subcommand(users, "log-out <id>", "revoke all tokens of an end user; the password stays valid")
    .option("--reason <text>", "reason to record in the audit log", "logged out from the command line")
    .action(async (user: string, { data, json, reason }: CommonOptions & { readonly reason: string }) => {
      const result = await apiOf(data).endUsers.logOut.mutate({ user, reason });
      printResult(json, result, `${result.loggedOut} is logged out everywhere`);
    });
}

async function show(key: string, { data, json }: CommonOptions): Promise<void> {
  const users = await apiOf(data).endUsers.find.mutate({ key });
  if (users.length === 0) throw new CommandFailure("no end user matches; give the whole value, as they registered it");
  if (json) return printJson(users);
  for (const { principal, foundBy, login, objects, sanctions } of users) {
    print(`${principal} (found by ${foundBy})\n  login: ${login}\n  objects: ${objects.join(", ") || "none"}`);
    if (sanctions.length === 0) print("  no sanctions");
    for (const { step, until, effect, cause, block, reference } of sanctions) {
      print(`  ${step} until ${until ?? "somebody lifts it"}. ${effect} ${cause}`);
      if (block === null) printAdvice(`    lift it with: redoubt quarantine unblock ${reference}`);
      else printAdvice(`    lift it with: redoubt block remove ${shellWord(block)}`);
    }
  }
}
