/** `redoubt block`: blocks, the allow list, and the sanction policy for end users. */
import { Argument, type Command, Option } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, duration, subcommand, withCommonOptions } from "../shared-options.ts";

type Kind = "client" | "address";
type Blocks = Awaited<ReturnType<Administration["blocks"]["show"]["query"]>>;
type Policy = Awaited<ReturnType<Administration["blocks"]["policy"]["query"]>>["policy"];

interface SenderOptions extends CommonOptions {
  readonly client?: boolean;
  readonly address?: boolean;
  readonly reason: string;
}

interface OrderOptions extends SenderOptions {
  readonly for?: number;
  readonly forever?: boolean;
  readonly replace?: boolean;
}

const kindOf = ({ client, address }: SenderOptions): Kind | undefined =>
  client ? "client" : address ? "address" : undefined;

const named = (sender: { readonly kind: Kind; readonly name: string }): string => `${sender.kind} ${sender.name}`;
const are = (senders: readonly Parameters<typeof named>[0][]): string =>
  `${senders.map(named).join(", ")} ${senders.length === 1 ? "is" : "are"}`;

export function registerHosts(program: Command): void {
  const hosts = program.command("block").description("manage blocked clients and addresses, and the allow list");
  const list = hosts.command("list", { isDefault: true }).description("list blocks and their causes");
  withCommonOptions(list).action(async (options: CommonOptions) => {
    if (options.json) return printJson(await apiOf(options.data).blocks.list.query());
    printBlocks(await apiOf(options.data).blocks.show.query());
  });
  const allowList = hosts.command("allow-list").description("manage the callers to which no block applies");
  subcommand(allowList, "show", "list the allow list, whose entries override all blocks").action(
    async (options: CommonOptions) => {
      const { allowed } = await apiOf(options.data).blocks.show.query();
      if (options.json) return printJson(allowed);
      printTable(
        ["allowed", "name", "since", "until", "by", "reason"],
        allowed.map(({ kind, name, since, until, by, reason }) => [kind, name, since, until ?? "removed", by, reason]),
      );
    },
  );
  registerOrders(hosts, allowList);
  registerLifting(hosts, allowList);
  registerPolicy(hosts);
}

/** Each line shows the name to pass to `block remove`. */
function printBlocks({ blocks }: Blocks): void {
  printTable(
    ["blocked", "name", "since", "until", "because of", "reason"],
    blocks.map(({ kind, name, since, until, causes, isAllowed }) => [
      kind,
      name,
      since,
      isAllowed ? "overridden by the allow list" : (until ?? "lifted manually"),
      causes.map(({ requestId }) => (requestId === null ? "an operator" : shortened(requestId))).join(" "),
      [...new Set(causes.map(({ reason }) => reason))].join("; "),
    ]),
  );
}

const senderOptions = (command: Command, reason: string): Command =>
  withCommonOptions(
    command
      .addOption(new Option("--client", "treat the name as a client").conflicts("address"))
      .option("--address", "treat the name as an address or a network")
      .option("--reason <text>", "reason to record in the audit log", reason),
  );

function registerOrders(hosts: Command, allowList: Command): void {
  const orderOptions = (command: Command, reason: string): Command =>
    senderOptions(command, reason)
      .addOption(
        new Option("--for <duration>", "duration, such as 90s, 10m, 2h or 7d (default: 1d)").argParser(duration),
      )
      .addOption(new Option("--forever", "never expire").conflicts("for"));
  const orderOf = (host: string, options: OrderOptions) => ({
    host,
    kind: kindOf(options),
    reason: options.reason,
    ...(options.forever ? { forMs: null } : options.for === undefined ? {} : { forMs: options.for }),
  });
  orderOptions(
    hosts.command("add <name>").description("block a client, an address, or a network such as 192.0.2.0/24"),
    "blocked from the command line",
  )
    .option("--replace", "replace an earlier manual block even if that would last longer")
    .action(async (host: string, options: OrderOptions) => {
      const block = await apiOf(options.data).blocks.block.mutate({
        ...orderOf(host, options),
        replace: options.replace,
      });
      if (options.json) return printJson(block);
      print(`${named(block)} is blocked ${block.until === null ? "until it is lifted" : `until ${block.until}`}`);
      for (const line of block.notes ?? []) print(line);
      if (block.keepsLonger) print("To shorten it, add --replace.");
    });
  orderOptions(
    allowList
      .command("add <name>")
      .description("add a client, an address, or a network such as 192.0.2.0/24 to the allow list"),
    "allowed from the command line",
  ).action(async (host: string, options: OrderOptions) => {
    const entry = await apiOf(options.data).blocks.allow.mutate(orderOf(host, options));
    if (options.json) return printJson(entry);
    const end = entry.until === null ? "until it is removed" : `until ${entry.until}`;
    print(`${named(entry)} is on the allow list ${end}; its requests are still tested`);
    for (const line of entry.notes ?? []) print(line);
  });
}

function registerLifting(hosts: Command, allowList: Command): void {
  senderOptions(
    hosts.command("remove <name>").description("lift all blocks of one client or one address"),
    "unblocked from the command line",
  ).action(async (host: string, options: SenderOptions) => {
    const { confirmedBy, lifted, stays } = await apiOf(options.data).blocks.unblock.mutate({
      host,
      kind: kindOf(options),
      reason: options.reason,
    });
    if (options.json) return printJson({ host, confirmedBy, lifted, stays });
    print(`${are(lifted)} unblocked (confirmed by ${confirmedBy.join(", ")})`);
    if (stays.length > 0) print(`still blocked: ${stays.map(named).join(", ")}`);
  });
  senderOptions(
    allowList
      .command("remove <name>")
      .description("remove an entry from the allow list, so that its blocks apply again"),
    "taken off the allow list from the command line",
  ).action(async (host: string, options: SenderOptions) => {
    const { confirmedBy, lifted, stays } = await apiOf(options.data).blocks.disallow.mutate({
      host,
      kind: kindOf(options),
      reason: options.reason,
    });
    if (options.json) return printJson({ host, confirmedBy, lifted, stays });
    print(`${are(lifted)} off the allow list`);
    if (stays.length > 0) print(`blocked again: ${stays.map(named).join(", ")}`);
  });
}

const POLICIES: Readonly<Record<Policy, string>> = {
  gradual: "an end user's proved attack slows, then pauses that operation; several different ones lead to a ban",
  strict: "the first proved attack blocks an end user",
};

function registerPolicy(hosts: Command): void {
  subcommand(
    hosts,
    "policy",
    "show or set how end users are sanctioned: in steps (gradual, the default) or at once (strict)",
  )
    .addArgument(new Argument("[policy]", "the new policy").choices(Object.keys(POLICIES)))
    .option("--reason <text>", "reason to record in the audit log", "set from the command line")
    .action(async (policy: Policy | undefined, { data, json, reason }: CommonOptions & { readonly reason: string }) => {
      const result = await administer(data, ({ blocks: procedures }) =>
        policy === undefined ? procedures.policy.query() : procedures.setPolicy.mutate({ policy, reason }),
      );
      if (json) return printJson(result);
      print(`${result.policy}${result.isFixed ? " (set by --strict-paper)" : ""}: ${POLICIES[result.policy]}`);
      if ("isApplied" in result && !result.isApplied)
        print(
          "The change is saved, but the traffic regulator has not confirmed it. It applies once the regulator answers.",
        );
    });
}
