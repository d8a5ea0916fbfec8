/**
 * `redoubt user console-address`: sets the console's public URL. Behind a proxy, nobody can log in until it is set.
 */
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { note, print, printJson } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

interface AddressOptions extends CommonOptions {
  readonly trustProxy?: string[];
}

export function registerConsoleAddress(people: Command): void {
  subcommand(people, "console-address", "show or set the public address of the console, and the proxies in front of it")
    .argument("[url]", 'such as https://redoubt.example.org; "none" for the local address')
    .option(
      "--trust-proxy <network>",
      'a proxy, or a network of them, whose X-Forwarded-For is trusted (repeatable; "none" clears the list)',
      (network: string, before: string[] = []) => [...before, network],
    )
    .action(async (given: string | undefined, options: AddressOptions) => {
      const trustedProxies = options.trustProxy?.filter((network) => network !== "none");
      const reach = await administer(options.data, async ({ senders }) => {
        if (given === undefined && trustedProxies === undefined) return senders.console.query();
        return senders.nameConsole.mutate({ url: given === "none" ? null : given, trustedProxies });
      });
      if (options.json) {
        printJson(reach);
        return;
      }
      print(`console address: ${reach.url}`);
      print(`trusted proxies: ${reach.trustedProxies.join(", ") || "none besides this machine"}`);
      if (reach.problem !== null) note(`the cluster cannot reach the console at this address: ${reach.problem}`);
    });
}
