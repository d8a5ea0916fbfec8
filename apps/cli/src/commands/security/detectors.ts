/** `redoubt detectors`: files of intrusion detection systems that node agents follow, and the suspicion they raise. */
import { DETECTORS, type Detector } from "@redoubt/shared";
import { Argument, type Command } from "commander";
import { administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

const HELP = `
What each tool has to write, and what of it counts:
  aide      report_url=file:/var/log/aide/aide.log, as text or JSON: every difference
  auditd    /var/log/audit/audit.log: anomalies, failed integrity checks, and rules with a key that begins with redoubt,
            such as auditctl -w /etc/passwd -p wa -k redoubt-accounts
  falco     a file_output with json_output: true: from priority notice on
  suricata  eve.json: alerts of severity 1 and 2
  wazuh     alerts.json: from level 7 on

The agent reads the file as the user who runs the cluster, from the moment on when it is told to.
Suspicion is an incident. Nothing is ended for it.`;

export function registerDetectors(program: Command): void {
  const detectors = program
    .command("detectors")
    .description("intrusion detection systems of the nodes: AIDE, auditd, Falco, Suricata, Wazuh");
  withCommonOptions(detectors.command("list").description("files that are followed, and what was found")).action(list);
  withCommonOptions(
    detectors
      .command("follow")
      .description("read what a tool writes into a file of a node")
      .argument("<node>", "such as node-1")
      .addArgument(new Argument("<tool>", "who writes it").choices(DETECTORS))
      .argument("<path>", "the whole path of the file on that node")
      .addHelpText("after", HELP),
  ).action(async (node: string, detector: Detector, file: string, { data, json }: CommonOptions) => {
    const feed = await administer(data, (administration) =>
      administration.detectors.follow.mutate({ node, detector, file }),
    );
    if (json) return printJson(feed);
    print(`${node} follows ${file}`);
  });
  withCommonOptions(detectors.command("unfollow <node> <path>").description("leave a file alone from now on")).action(
    unfollow,
  );
  withCommonOptions(
    detectors
      .command("clear <node>")
      .description("somebody has looked: the node is under suspicion no more")
      .requiredOption("--reason <text>", "what it was, for the audit log"),
  ).action(async (node: string, { data, json, reason }: CommonOptions & { reason: string }) => {
    await administer(data, (administration) => administration.detectors.clear.mutate({ node, reason }));
    if (json) return printJson({ node, reason });
    print(`${node} is under suspicion no more`);
  });
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const shown = await administer(data, (administration) => administration.detectors.show.query());
  if (json) return printJson(shown);
  printTable(
    ["node", "tool", "file", "last line", "state"],
    shown.feeds.map(({ node, detector, file, lastLineAt, problem }) => [
      node,
      detector,
      file,
      lastLineAt ?? "none yet",
      problem ?? "followed",
    ]),
  );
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
  if (json) return printJson(feed);
  print(`${node} leaves ${file} alone`);
}
