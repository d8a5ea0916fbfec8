/** `redoubt user sign-on`: configures single sign-on to the console. */
import { type Role, roles } from "@redoubt/shared";
import { type Command, InvalidArgumentError } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { readSecret } from "../../arguments/input-files.ts";
import { note, print, printJson } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

type SignOn = Awaited<ReturnType<Administration["people"]["singleSignOn"]["query"]>>;

interface SetOptions extends CommonOptions {
  readonly clientId: string;
  readonly secretFile?: string;
  readonly claim?: string;
  readonly role: Record<string, Role>;
  readonly scope: string[];
  readonly trustAddresses: boolean;
  readonly unchecked: boolean;
}

export function registerSignOn(people: Command): void {
  const signOn = people.command("sign-on").description("configure single sign-on (OpenID Connect)");
  subcommand(signOn, "show", "show the identity provider and the redirect URI to register with it").action(
    async (options: CommonOptions) => {
      show(await apiOf(options.data).people.singleSignOn.query(), options);
    },
  );
  subcommand(
    signOn,
    "set <issuer>",
    "enable single sign-on for invited users, and for anyone whose claim maps to a role",
  )
    .requiredOption("--client-id <id>", "the console's client ID at the provider")
    .option("--secret-file <file>", "file with the client secret (- for standard input)")
    .option("--claim <name>", "claim that determines the role of users who were not invited")
    .option("--role <value=role>", "map a claim value to a role (repeatable)", roleAt, {})
    .option("--scope <name>", "request this scope too, such as groups (repeatable)", scopeAt, [])
    .option(
      "--trust-addresses",
      "treat e-mail addresses as verified if the provider omits email_verified; safe only if users cannot choose their address there",
      false,
    )
    .option("--unchecked", "save the settings without testing them against the provider", false)
    .action(async (issuer: string, options: SetOptions) => {
      const { clientId, secretFile, claim, role, scope, trustAddresses, unchecked } = options;
      const secret = readSecret("--secret-file", secretFile)?.trim();
      const provider = {
        issuer,
        clientId,
        secret,
        ...(claim !== undefined && { claim, roles: role }),
        ...(scope.length > 0 && { scopes: scope }),
        ...(trustAddresses && { trustsAddresses: true }),
      };
      const made = await administer(options.data, async ({ people: orders }) => {
        if (!unchecked) note((await orders.testSingleSignOn.mutate(provider)).sentence);
        return orders.setSingleSignOn.mutate(provider);
      });
      show(made, options);
    });
  subcommand(signOn, "off", "single sign-on is off").action(async (options: CommonOptions) => {
    show(await apiOf(options.data).people.setSingleSignOn.mutate(null), options);
  });
}

function show(signOn: SignOn, { json }: CommonOptions): void {
  const { provider, problem, callback } = signOn;
  if (json) {
    printJson(signOn);
    return;
  }
  if (problem !== null) print(`invalid settings: ${problem}`);
  else if (provider === null) print("single sign-on is off");
  else {
    print(`single sign-on is enabled with ${provider.issuer}, client ID ${provider.clientId}`);
    for (const [value, role] of Object.entries(provider.roles)) print(`${provider.claim} ${value}: ${role}`);
    if (provider.scopes) print(`further scopes: ${provider.scopes.join(" ")}`);
    if (provider.trustsAddresses)
      print("e-mail addresses are treated as verified if the provider omits email_verified");
  }
  note(`register this redirect URI with the provider: ${callback}`);
}

const scopeAt = (name: string, before: string[]): string[] => [...before, name];

function roleAt(text: string, before: Record<string, Role>): Record<string, Role> {
  const [, value = "", name] = /^(.+)=(\w+)$/.exec(text) ?? [];
  const role = roles.find((each) => each === name);
  if (role === undefined)
    throw new InvalidArgumentError(`expected value=role, where role is one of ${roles.join(", ")}`);
  return { ...before, [value]: role };
}
