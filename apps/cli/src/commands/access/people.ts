/** `redoubt user`: manages console users without a browser, which also helps when nobody can log in. */
import { type Role, roles } from "@redoubt/shared";
import { Argument, type Command, Option } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { note, noteEnded, print, printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, duration, subcommand, withCommonOptions } from "../shared-options.ts";
import { registerConsoleAddress } from "./console-address.ts";
import { registerSignOn } from "./sign-on.ts";

type Person = Awaited<ReturnType<Administration["people"]["list"]["query"]>>[number];
type PasswordLink = Awaited<ReturnType<Administration["people"]["link"]["mutate"]>>;
interface LinkOptions extends CommonOptions {
  readonly validFor?: number;
}

export function registerPeople(program: Command): void {
  const people = program.command("user").description("manage console users, their roles and sessions");
  subcommand(people, "list", "list users with their role, second factor and sessions").action(
    async (options: CommonOptions) => {
      const all = await apiOf(options.data).people.list.query();
      if (options.json) return printJson(all);
      printTable(["e-mail", "name", "role", "state", "second factor", "logged in"], all.map(rowOf));
    },
  );
  registerLinks(people);
  registerSignOn(people);
  registerConsoleAddress(people);
  registerAccess(people);
}

const rowOf = ({ email, name, role, state, linkUntil, hasSecondFactor, sessions }: Person): string[] => [
  email,
  name,
  role,
  state === "invited" && linkUntil !== null ? `invited until ${linkUntil}` : state,
  hasSecondFactor ? "yes" : "no",
  sessions.map(({ address, since }) => `${address ?? "unknown address"} since ${since}`).join("; ") || "–",
];

function registerLinks(people: Command): void {
  const validOption = () =>
    new Option("--valid-for <duration>", "how long the link is valid, such as 2h or 7d (default: 1d)").argParser(
      duration,
    );
  const validity = ({ validFor }: LinkOptions) => (validFor === undefined ? {} : { forMs: validFor });
  subcommand(people, "invite <email>", "invite a user and print a link for setting their password")
    .addOption(new Option("--role <role>", "role of the user").choices([...roles]).default("viewer"))
    .option("--name <name>", "display name (default: the part of the address before the @)")
    .addOption(validOption())
    .action(async (email: string, options: LinkOptions & { role: Role; name?: string }) => {
      const { role, name = email.split("@")[0] ?? email } = options;
      const person = { email, role, name, ...validity(options) };
      printLink(await apiOf(options.data).people.invite.mutate(person), options);
    });
  subcommand(people, "password <email>", "print a password reset link; the old password works until the link is used")
    .addOption(validOption())
    .action(async (email: string, options: LinkOptions) => {
      const order = { email, ...validity(options) };
      printLink(await apiOf(options.data).people.link.mutate(order), options);
    });
}

function printLink(made: PasswordLink, { json }: CommonOptions): void {
  if (json) printJson(made);
  else {
    print(made.link);
    note(`single-use link for ${made.email}, valid until ${made.until}; anyone who has it can take over this account`);
    if (made.replacesLinkOf) note(`it replaces the unused link that ${made.replacesLinkOf} created`);
  }
}

async function disable(email: string, options: CommonOptions & { reason: string; handOverTo?: string }): Promise<void> {
  const { reason, handOverTo: to } = options;
  const api = apiOf(options.data);
  const owned = to === undefined ? [] : (await api.subscriptions.ofUser.query({ email })).subscriptions;
  const subscriptionIds = owned.map(({ subscriptionId }) => subscriptionId);
  const handOver = to === undefined || owned.length === 0 ? undefined : { to, subscriptionIds };
  const person = await api.people.disable.mutate({ email, reason, handOver });
  printResult(options.json, person, `${person.email} is disabled`);
  noteEnded(person);
  const { handedOver, paused, leavesOutagesUnheard } = person;
  for (const { address, owner } of handedOver) note(`${address} still gets alerts, and now belongs to ${owner}`);
  for (const { address, subscriptionId } of paused)
    note(
      `${address} gets no more alerts; to keep them, run: redoubt alert subscription hand-over ${subscriptionId} EMAIL`,
    );
  if (leavesOutagesUnheard) note("warning: nobody is alerted of an outage now; hand a subscription over, or add one");
}

function registerAccess(people: Command): void {
  const order = (command: Command, work: (administration: Administration, email: string) => Promise<Person>): void => {
    withCommonOptions(command).action(async (email: string, options: CommonOptions) => {
      const person = await administer(options.data, (administration) => work(administration, email));
      printResult(options.json, person, `${person.email} is ${person.state}, ${person.role}`);
    });
  };
  subcommand(people, "role <email>", "change a user's role; they must log in again")
    .addArgument(new Argument("<role>").choices([...roles]))
    .action(async (email: string, role: Role, options: CommonOptions) => {
      const person = await apiOf(options.data).people.setRole.mutate({ email, role });
      printResult(options.json, person, `${person.email} is ${person.role}`);
      noteEnded(person);
    });
  subcommand(people, "disable <email>", "disable a user, end their sessions and pause their alert subscriptions")
    .option("--reason <text>", "reason to record in the audit log", "disabled from the command line")
    .option("--hand-over-to <email>", "give all their subscriptions to this user; the addresses keep getting alerts")
    .action(disable);
  order(
    people
      .command("enable <email>")
      .description("enable a user who is disabled, or whose access a restore has revoked"),
    ({ people: orders }, email) => orders.enable.mutate({ email }),
  );
  order(
    people
      .command("reset-second-factor <email>")
      .description("remove a user's second factor; they log in with their password alone until they set up a new one"),
    ({ people: orders }, email) => orders.removeSecondFactor.mutate({ email }),
  );
  subcommand(people, "log-out <email>", "end all sessions of a user").action(
    async (email: string, options: CommonOptions) => {
      const answer = await apiOf(options.data).people.endSessions.mutate({ email });
      printResult(options.json, { email, ...answer }, `revoked ${answer.ended} sessions of ${email}`);
    },
  );
}
