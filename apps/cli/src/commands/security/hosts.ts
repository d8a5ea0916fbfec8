/** `redoubt hosts`: who is kept out, who never is, and changing that. Every order names one client or one address and touches no other. */
import { type Command, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, duration, withCommonOptions } from "../shared-options.ts";

type Kind = "client" | "address";
type Blocks = Awaited<ReturnType<Administration["hosts"]["blocks"]["query"]>>;

interface SenderOptions extends CommonOptions {
  readonly client?: boolean;
  readonly address?: boolean;
  readonly reason: string;
}

interface OrderOptions extends SenderOptions {
  readonly for?: number;
  readonly forever?: boolean;
}

const kindOf = ({ client, address }: SenderOptions): Kind | undefined =>
  client ? "client" : address ? "address" : undefined;

const named = (sender: { readonly kind: Kind; readonly name: string }): string => `${sender.kind} ${sender.name}`;

export function registerHosts(program: Command): void {
  const hosts = program.command("hosts").description("blocked clients and addresses, and the allow list");
  const list = hosts.command("list", { isDefault: true }).description("who is blocked, and why");
  withCommonOptions(list).action(async (options: CommonOptions) => {
    // What follows `hosts` and is none of its commands would else be an argument too many of this one.
    const [word] = list.args;
    const names = hosts.commands.map((command) => command.name()).join(", ");
    if (word !== undefined) hosts.error(`error: unknown command '${word}': one of ${names} expected`);
    if (options.json)
      return printJson(await administer(options.data, (administration) => administration.hosts.list.query()));
    printBlocks(await administer(options.data, (administration) => administration.hosts.blocks.query()));
  });
  withCommonOptions(hosts.command("allowed").description("the allow list: whom no block keeps out")).action(
    async (options: CommonOptions) => {
      const { allowed } = await administer(options.data, (administration) => administration.hosts.blocks.query());
      if (options.json) return printJson(allowed);
      printTable(
        ["allowed", "name", "since", "until", "by", "reason"],
        allowed.map(({ kind, name, since, until, by, reason }) => [
          kind,
          name,
          since,
          until ?? "taken off",
          by,
          reason,
        ]),
      );
    },
  );
  registerOrders(hosts);
  registerLifting(hosts);
}

/** A line names what `hosts unblock` lifts with it. */
function printBlocks({ blocks }: Blocks): void {
  printTable(
    ["blocked", "name", "since", "until", "because of", "reason"],
    blocks.map(({ kind, name, since, until, causes, isAllowed }) => [
      kind,
      name,
      since,
      isAllowed ? "let in: on the allow list" : (until ?? "lifted by hand"),
      causes.map(({ requestId }) => (requestId === null ? "an order" : shortened(requestId))).join(" "),
      [...new Set(causes.map(({ reason }) => reason))].join("; "),
    ]),
  );
}

const senderOptions = (command: Command, reason: string): Command =>
  withCommonOptions(
    command
      .addOption(new Option("--client", "a client is meant").conflicts("address"))
      .option("--address", "an address or a network is meant")
      .option("--reason <text>", "why, for the audit log", reason),
  );

function registerOrders(hosts: Command): void {
  const orderOptions = (command: Command, reason: string): Command =>
    senderOptions(command, reason)
      .addOption(new Option("--for <time>", "how long, such as 90s, 10m, 2h or 7d (a day)").argParser(duration))
      .addOption(new Option("--forever", "until somebody takes it back").conflicts("for"));
  const orderOf = (host: string, options: OrderOptions) => ({
    host,
    kind: kindOf(options),
    reason: options.reason,
    ...(options.forever ? { forMs: null } : options.for === undefined ? {} : { forMs: options.for }),
  });
  orderOptions(
    hosts
      .command("block <name>")
      .description("refuse everything from a client, an address, or a network such as 192.0.2.0/24"),
    "blocked from the command line",
  ).action(async (host: string, options: OrderOptions) => {
    const block = await administer(options.data, (administration) =>
      administration.hosts.block.mutate(orderOf(host, options)),
    );
    if (options.json) return printJson(block);
    print(`${named(block)} is blocked ${block.until === null ? "until it is lifted" : `until ${block.until}`}`);
  });
  orderOptions(
    hosts
      .command("allow <name>")
      .description("onto the allow list: a client, an address, or a network such as 192.0.2.0/24"),
    "allowed from the command line",
  ).action(async (host: string, options: OrderOptions) => {
    const entry = await administer(options.data, (administration) =>
      administration.hosts.allow.mutate(orderOf(host, options)),
    );
    if (options.json) return printJson(entry);
    const end = entry.until === null ? "until it is taken off" : `until ${entry.until}`;
    print(`no block keeps out ${named(entry)} ${end}; its requests are tested like all others`);
  });
}

function registerLifting(hosts: Command): void {
  senderOptions(
    hosts.command("unblock <name>").description("lift every block of this client, or of this address, and no other"),
    "unblocked from the command line",
  ).action(async (host: string, options: SenderOptions) => {
    const { confirmedBy, lifted, stays } = await administer(options.data, (administration) =>
      administration.hosts.unblock.mutate({ host, kind: kindOf(options), reason: options.reason }),
    );
    if (options.json) return printJson({ host, confirmedBy, lifted, stays });
    print(`${lifted.map(named).join(", ")} is unblocked (confirmed by ${confirmedBy.join(", ")})`);
    if (stays.length > 0) print(`still blocked: ${stays.map(named).join(", ")}`);
  });
  senderOptions(
    hosts.command("disallow <name>").description("off the allow list; blocks count again"),
    "taken off the allow list from the command line",
  ).action(async (host: string, options: SenderOptions) => {
    const { confirmedBy, lifted, stays } = await administer(options.data, (administration) =>
      administration.hosts.disallow.mutate({ host, kind: kindOf(options), reason: options.reason }),
    );
    if (options.json) return printJson({ host, confirmedBy, lifted, stays });
    print(`${lifted.map(named).join(", ")} is off the allow list`);
    if (stays.length > 0) print(`blocked again: ${stays.map(named).join(", ")}`);
  });
}
