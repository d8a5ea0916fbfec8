/** `redoubt incident detector`: connects intrusion detection systems by having node agents follow their log files. */
import { DETECTORS, type Detector } from "@redoubt/shared";
import { Argument, type Command } from "commander";
import { administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

const HELP = `
Required output of each tool, and what counts as a finding:
  aide      report_url=file:/var/log/aide/aide.log, as text or JSON: every difference
  auditd    /var/log/audit/audit.log: anomalies, failed integrity checks, and rules whose key starts with redoubt,
            such as auditctl -w /etc/passwd -p wa -k redoubt-accounts
  falco     a file_output with json_output: true: priority notice and above
  suricata  eve.json: alerts of severity 1 and 2
  wazuh     alerts.json: level 7 and above

The node agent reads the file as the user who runs the cluster, and ignores lines written before this command.
A finding marks the node as suspect and opens an incident. It does not stop any server.`;

export function registerDetectors(parent: Command): void {
  const detectors = parent
    .command("detector")
    .description("connect intrusion detection systems: AIDE, auditd, Falco, Suricata, Wazuh");
  subcommand(detectors, "list", "list the followed log files and the findings").action(list);
  subcommand(detectors, "add", "follow a tool's log file on a node")
    .argument("<node>", "node name, such as node-1")
    .addArgument(new Argument("<tool>", "tool that writes the file").choices(DETECTORS))
    .argument("<path>", "absolute path of the file on that node")
    .addHelpText("after", HELP)
    .action(async (node: string, detector: Detector, file: string, { data, json }: CommonOptions) => {
      const feed = await apiOf(data).detectors.follow.mutate({ node, detector, file });
      printResult(json, feed, `${node} follows ${file}`);
    });
  subcommand(detectors, "remove <node> <path>", "stop following a log file").action(unfollow);
  subcommand(detectors, "clear <node>", "clear the suspicion on a node after you have investigated it")
    .requiredOption("--reason <text>", "result of the investigation, for the audit log")
    .action(async (node: string, { data, json, reason }: CommonOptions & { reason: string }) => {
      await apiOf(data).detectors.clear.mutate({ node, reason });
      printResult(json, { node, reason }, `${node} is no longer under suspicion`);
    });
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const shown = await apiOf(data).detectors.show.query();
  if (json) return printJson(shown);
  printTable(
    ["node", "tool", "file", "last line", "lines", "not understood", "state"],
    shown.feeds.map(({ node, detector, file, lastLineAt, lines, unreadable, problem }) => [
      node,
      detector,
      file,
      lastLineAt ?? "none yet",
      lines,
      unreadable,
      problem ?? "followed",
    ]),
  );
  for (const { node, file, lastUnreadable } of shown.feeds)
    if (lastUnreadable !== undefined) print(`\nlast line not understood in ${file} on ${node}:\n  ${lastUnreadable}`);
  for (const { since, title } of shown.suspicions) print(`\nsince ${since}: ${title}`);
}

async function unfollow(node: string, file: string, { data, json }: CommonOptions): Promise<void> {
  const feed = await administer(data, async (administration) => {
    const { feeds } = await administration.detectors.show.query();
    const found = feeds.find((each) => each.node === node && each.file === file);
    if (!found) throw new CommandFailure(`${node} does not follow ${file}`);
    await administration.detectors.unfollow.mutate({ feedId: found.feedId });
    return found;
  });
  printResult(json, feed, `${node} no longer follows ${file}`);
}
