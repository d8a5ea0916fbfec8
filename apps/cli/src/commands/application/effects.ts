/** `redoubt effects`: where the application's mail and webhooks go, and the deliveries that are pending or have failed. */
import type { Command } from "commander";
import { administer, apiOf } from "../../administration.ts";
import { note, print, printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

const SECRET_NOTE = "This is the signing secret. It is shown only once: give it to the receiver.";

export function registerEffects(program: Command): void {
  const effects = program
    .command("effects")
    .description("manage the application's mail, webhooks and scheduled operations");
  const command = (usage: string, description: string): Command =>
    withCommonOptions(effects.command(usage).description(description));
  command("list", "list effects with their destinations and their pending and failed deliveries").action(list);
  command("deliveries <effect>", "list the failed deliveries of an effect, oldest first")
    .option("--pending", "list pending deliveries instead")
    .option("--after <cursor>", "continue a previous listing")
    .action(deliveries);
  command("retry <effect> [id]", "retry one delivery now, or all failed ones of the effect").action(retry);
  command("discard <effect> [id]", "discard one delivery, or all failed ones of the effect")
    .requiredOption("--reason <text>", "reason to record in the audit log")
    .action(discard);
  command("webhook <effect> <url>", "set where a webhook is posted; prints its signing secret the first time").action(
    setWebhook,
  );
  command("rotate <effect>", "create a new signing secret; the previous one also signs for 24 hours").action(rotate);
  command("mail <effect>", "allow a mail effect to send, through the mail server that alerts use")
    .requiredOption("--domains <list>", "recipient domains, separated by commas; '*' for all")
    .option("--from <address>", "sender address (default: the one configured for the mail server)")
    .action(setMail);
  command("unset <effect>", "remove a destination; deliveries fail until another is set").action(unset);
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const effects = await apiOf(data).effects.show.query();
  if (json) return printJson({ effects });
  printTable(
    ["effect", "kind", "destination", "pending", "failed"],
    effects.map(({ name, kind, operation, destination: to, pending, failed }) => {
      const where = to?.kind === "mail" ? `domains: ${to.domains.join(", ")}` : (to?.origin ?? operation);
      return [name, kind, where ?? "not configured", pending ?? "unknown", failed ?? "unknown"];
    }),
  );
  for (const { name, problem } of effects) if (problem !== null) note(`${name}: ${problem}`);
}

async function deliveries(name: string, options: CommonOptions & { pending?: boolean; after?: string }): Promise<void> {
  const { data, json, pending, after } = options;
  const state = pending ? "pending" : "failed";
  const page = await apiOf(data).effects.deliveries.query({ name, state, after });
  if (json) return printJson(page);
  printTable(
    ["id", "emitted by", pending ? "due" : "failed at", "attempts", "last error"],
    page.deliveries.map(({ id, emittedBy, at, attempts, error }) => [id, emittedBy, at, attempts, error ?? ""]),
  );
  if (page.next !== null) print(`\n${page.total} in total. For the next page add: --after ${page.next}`);
}

async function retry(name: string, id: string | undefined, { data, json }: CommonOptions): Promise<void> {
  const result = await apiOf(data).effects.retry.mutate({ name, id });
  if (json) return printJson(result);
  printChanged(result, "queued for another attempt");
}

async function discard(name: string, id: string | undefined, options: CommonOptions & { reason: string }) {
  const { data, json, reason } = options;
  const result = await apiOf(data).effects.discard.mutate({ name, id, reason });
  if (json) return printJson(result);
  printChanged(result, "discarded");
}

function printChanged({ count, isComplete }: { count: number; isComplete: boolean }, what: string): void {
  print(`${count} ${count === 1 ? "delivery" : "deliveries"} ${what}`);
  if (!isComplete) print("More have failed: run the command again.");
}

async function setWebhook(name: string, address: string, { data, json }: CommonOptions): Promise<void> {
  const { secret } = await apiOf(data).effects.setWebhook.mutate({ name, address });
  if (json) return printJson({ name, secret });
  if (secret === null) return print(`${name} is posted to the new URL, with the same signing secret`);
  print(secret);
  note(SECRET_NOTE);
}

async function rotate(name: string, { data, json }: CommonOptions): Promise<void> {
  const { secret } = await apiOf(data).effects.rotateSecret.mutate({ name });
  if (json) return printJson({ name, secret });
  print(secret);
  note(SECRET_NOTE);
}

async function setMail(name: string, options: CommonOptions & { domains: string; from?: string }): Promise<void> {
  const { data, json, from = null } = options;
  const domains = options.domains.split(",");
  const { mail } = await administer(data, async ({ effects, senders }) => {
    await effects.setMail.mutate({ name, from, domains });
    return senders.show.query();
  });
  if (mail === null) note("No mail server is set up yet. Set one in the console, under Alerts, Channels.");
  if (json) return printJson({ name, from, domains });
  print(`${name} may send mail to ${domains.includes("*") ? "every domain" : domains.join(", ")}`);
}

async function unset(name: string, { data, json }: CommonOptions): Promise<void> {
  await apiOf(data).effects.removeDestination.mutate({ name });
  printResult(json, { name }, `${name} has no destination now`);
}
