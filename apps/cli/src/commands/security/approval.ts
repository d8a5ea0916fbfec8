/** `redoubt approval`: the releases, repairs and erasures that await a second person. */
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { print, printAdvice, printJson, shortened } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

const ANSWERS = [
  ["approve", "carry out exactly what was asked; needs the approver role"],
  ["decline", "refuse what was asked; needs the approver role"],
  ["withdraw", "take back what you asked for"],
] as const;

export function registerApproval(program: Command): void {
  const approval = program
    .command("approval")
    .description("answer the releases, repairs and erasures that await a second person");
  withCommonOptions(approval.command("list").description("list what awaits approval, oldest first")).action(list);
  for (const [answer, description] of ANSWERS) {
    const command = withCommonOptions(approval.command(`${answer} <approvalId>`).description(description))
      .requiredOption("--reason <text>", "reason to record in the audit log")
      .action(
        async (
          approvalId: string,
          { data, json, reason, insist }: CommonOptions & { reason: string; insist?: true },
        ) => {
          const done = await administer(data, ({ approvals }) =>
            approvals[answer].mutate({ approvalId, reason, insist }),
          );
          if (json) return printJson(done);
          print(done.sentence);
          if (done.jobId !== null) printAdvice(`Results: redoubt quarantine decision wait ${done.jobId}`);
          else if (answer === "approve")
            printAdvice(
              `Progress: redoubt ${done.repairId === null ? `erasure show ${done.erasureId} --wait` : `repair show ${done.repairId}`}`,
            );
        },
      );
    if (answer === "approve")
      command.option("--insist", "also run requests whose sender's key, account or permission was revoked");
  }
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const waiting = await administer(data, ({ approvals }) => approvals.list.query());
  if (json) return printJson(waiting);
  if (waiting.length === 0) print("Nothing awaits approval.");
  for (const each of waiting) {
    print(`${each.approvalId}: ${each.title}\n  asked by ${each.by} at ${each.at}: ${each.reason}`);
    for (const line of [...each.details, each.notice ?? []].flat()) print(`  ${line}`);
    for (const { requestId, title, client } of each.kind === "release" ? each.requests : [])
      print(`  ${shortened(requestId)} ${title}, from ${client}`);
  }
}
