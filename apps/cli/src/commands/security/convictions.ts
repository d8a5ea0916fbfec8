/** `redoubt server conviction`: replicas and acceptance test servers that were caught lying, and their replacement. */
import { Argument, type Command } from "commander";
import { administer, apiOf } from "../../administration.ts";
import { print, printAdvice, printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, subcommand, withCommonOptions } from "../shared-options.ts";

type ServerOptions = CommonOptions & { readonly reason: string };

export function registerConvictions(parent: Command): void {
  const convictions = parent
    .command("conviction")
    .description("manage the replacement of replicas and acceptance test servers that were caught lying");
  subcommand(convictions, "list", "list convictions, newest first").action(list);
  subcommand(convictions, "automatic", "show or set whether convicted servers are replaced automatically")
    .addArgument(new Argument("[setting]", "the new setting").choices(["on", "off"]))
    .action(automatic);
  const aboutServer = (name: string, description: string): Command =>
    withCommonOptions(
      convictions
        .command(name)
        .description(description)
        .argument("<server>", "a convicted server, such as state-replica-2")
        .option("--reason <text>", "reason to record in the audit log", "reviewed"),
    );
  aboutServer("replace", "replace a convicted server as soon as the quorum allows, despite the daily limit").action(
    replace,
  );
  aboutServer("dismiss", "trust a convicted server again without replacing it").action(dismiss);
}

const automaticText = (isOn: boolean): string => `automatic replacement is ${isOn ? "on" : "off"}`;

async function list({ data, json }: CommonOptions): Promise<void> {
  const shown = await apiOf(data).convictions.list.query();
  if (json) return printJson(shown);
  if (shown.convictions.length === 0) print("No server has been convicted.");
  else
    printTable(
      ["server", "convicted", "for", "proved", "state", "details"],
      shown.convictions.map(({ server, convictedAt, act, proved, state, detail }) => [
        server,
        convictedAt,
        act,
        proved ? "yes" : "no",
        state,
        detail,
      ]),
    );
  print(`\n${automaticText(shown.automatic)}`);
}

async function automatic(setting: "on" | "off" | undefined, { data, json }: CommonOptions): Promise<void> {
  const isOn = await administer(data, async ({ convictions }) => {
    if (setting) await convictions.setAutomatic.mutate({ automatic: setting === "on" });
    return (await convictions.list.query()).automatic;
  });
  printResult(json, { automatic: isOn }, automaticText(isOn));
}

async function replace(server: string, { data, json, reason }: ServerOptions): Promise<void> {
  const shown = await apiOf(data).convictions.replace.mutate({ server, reason });
  const conviction = shown.convictions.find((each) => each.server === server);
  if (json) printJson(conviction);
  else
    printAdvice(
      `${server} is ${conviction?.state}: ${conviction?.detail}\nFollow it with: redoubt server conviction list`,
    );
}

async function dismiss(server: string, { data, json, reason }: ServerOptions): Promise<void> {
  await apiOf(data).convictions.dismiss.mutate({ server, reason });
  printResult(json, { server, state: "dismissed" }, `The conviction of ${server} is dismissed.`);
}
