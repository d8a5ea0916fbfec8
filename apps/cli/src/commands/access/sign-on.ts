/** `redoubt people sign-on`: the identity provider by which people log in. */
import { readFileSync } from "node:fs";
import { type Role, roles } from "@redoubt/shared";
import { type Command, InvalidArgumentError } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

type SignOn = Awaited<ReturnType<Administration["people"]["singleSignOn"]["query"]>>;

interface SetOptions extends CommonOptions {
  readonly clientId: string;
  readonly secretFile?: string;
  readonly claim?: string;
  readonly role: Record<string, Role>;
  readonly trustAddresses: boolean;
  readonly unchecked: boolean;
}

export function registerSignOn(people: Command): void {
  const signOn = people.command("sign-on").description("log-in by an identity provider (OpenID Connect)");
  withCommonOptions(signOn.command("show").description("the provider, and what it has to be told")).action(
    async (options: CommonOptions) => {
      show(await administer(options.data, ({ people: orders }) => orders.singleSignOn.query()), options);
    },
  );
  withCommonOptions(
    signOn
      .command("set <issuer>")
      .description("let people log in by this provider: those who were invited, and whoever a claim gives a role")
      .requiredOption("--client-id <id>", "what the provider calls this console")
      .option("--secret-file <file>", "file with the secret that the provider gave (- for standard input)")
      .option("--claim <name>", "what the provider tells of people and decides the role of the uninvited")
      .option("--role <value=role>", "role for a value of the claim (repeatable)", roleAt, {})
      .option(
        "--trust-addresses",
        "count e-mail addresses as verified when the provider does not say; only where nobody can enter another's there",
        false,
      )
      .option("--unchecked", "do not ask the provider first whether it knows this console", false),
  ).action(async (issuer: string, options: SetOptions) => {
    const { clientId, secretFile, claim, role, trustAddresses, unchecked } = options;
    const secret = secretFile === undefined ? undefined : secretIn(secretFile);
    const provider = {
      ...{ issuer, clientId, secret },
      ...(claim !== undefined && { claim, roles: role }),
      ...(trustAddresses && { trustsAddresses: true }),
    };
    const made = await administer(options.data, async ({ people: orders }) => {
      if (!unchecked) note((await orders.testSingleSignOn.mutate(provider)).sentence);
      return orders.setSingleSignOn.mutate(provider);
    });
    show(made, options);
  });
  withCommonOptions(signOn.command("off").description("people log in here only")).action(
    async (options: CommonOptions) => {
      show(await administer(options.data, ({ people: orders }) => orders.setSingleSignOn.mutate(null)), options);
    },
  );
}

function show(signOn: SignOn, { json }: CommonOptions): void {
  const { provider, problem, callback } = signOn;
  if (json) {
    printJson(signOn);
    return;
  }
  if (problem !== null) print(`the settings are wrong: ${problem}`);
  else if (provider === null) print("people log in here only");
  else {
    print(`people log in by ${provider.issuer} as well; it knows this console as ${provider.clientId}`);
    for (const [value, role] of Object.entries(provider.roles)) print(`${provider.claim} ${value}: ${role}`);
    if (provider.trustsAddresses) print("its e-mail addresses count as verified when it does not say");
  }
  note(`the provider has to send people back to ${callback}`);
}

function roleAt(text: string, before: Record<string, Role>): Record<string, Role> {
  const [, value = "", name] = /^(.+)=(\w+)$/.exec(text) ?? [];
  const role = roles.find((each) => each === name);
  if (role === undefined) throw new InvalidArgumentError(`value=role expected, with one of ${roles.join(", ")}`);
  return { ...before, [value]: role };
}

function secretIn(file: string): string {
  try {
    return readFileSync(file === "-" ? 0 : file, "utf8").trim();
  } catch (error) {
    throw new CommandFailure(
      `--secret-file: ${file} cannot be read: ${error instanceof Error ? error.message : error}`,
      2,
    );
  }
}
