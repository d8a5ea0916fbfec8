/** The spellings of earlier releases. They run the same code as the current ones, and appear in no help. */
import { type Command, Option } from "commander";

/** A command line is translated word by word, so only the last word of a key is a former one. */
const COMMANDS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    attempts: "server violation list",
    "backup status": "backup list",
    bench: "test bench",
    channel: "alert channel",
    "config get": "config show",
    convictions: "server conviction",
    database: "server database",
    "degree get": "degree show",
    "degree stop": "degree cancel",
    detectors: "incident detector",
    "incident detector follow": "incident detector add",
    "incident detector unfollow": "incident detector remove",
    drill: "test drill",
    effects: "effect",
    heartbeat: "alert heartbeat",
    hosts: "block",
    "block allow": "block allow-list add",
    "block allowed": "block allow-list show",
    "block block": "block add",
    "block disallow": "block allow-list remove",
    "block unblock": "block remove",
    incidents: "incident list",
    isolate: "server isolate",
    isolated: "server archive",
    log: "request list",
    maintenance: "node maintenance",
    "node maintenance begin": "node maintenance add",
    "node maintenance end": "node maintenance remove",
    masters: "state master",
    "state master status": "state master list",
    nodes: "node agent list",
    pause: "quarantine pause",
    people: "user",
    placement: "state placement",
    "quarantine job": "quarantine decision show",
    "quarantine jobs": "quarantine decision list",
    rejuvenate: "server rejuvenate",
    resume: "quarantine resume",
    retention: "history retention",
    "history retention status": "history retention show",
    rotate: "secret rotate",
    "secret rotate status": "secret show",
    signatures: "signature",
    silence: "alert silence",
    "alert silence end": "alert silence remove",
    simulate: "test simulate",
    subscription: "alert subscription",
    "alert subscription update": "alert subscription edit",
    "token create": "token add",
  }),
);

export const currentWords = (words: readonly string[]): string[] =>
  COMMANDS.get(words.join(" "))?.split(" ") ?? [...words];

const RANGE = { "--from": "--since", "--to": "--until" };
const FLAGS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "app deploy": { "--detach": "--no-wait" },
  "audit export": RANGE,
  "audit list": RANGE,
  "state list": RANGE,
  "token add": { "--expires": "--valid-for" },
  "user invite": { "--valid": "--valid-for" },
  "user password": { "--valid": "--valid-for" },
};

export const commandAt = (root: Command, words: readonly string[]): Command | undefined =>
  words.reduce<Command | undefined>((parent, word) => parent?.commands.find((each) => each.name() === word), root);

export function addFormerFlags(root: Command): void {
  for (const [path, flags] of Object.entries(FLAGS))
    for (const [former, current] of Object.entries(flags)) {
      const command = commandAt(root, path.split(" "));
      const option = command?.options.find(({ long }) => long === current);
      if (!command || !option) throw new Error(`${path} has no flag ${current}`);
      const alias = new Option(option.flags.replace(current, former)).hideHelp();
      alias.attributeName = () => option.attributeName();
      if (option.parseArg) alias.argParser(option.parseArg);
      command.addOption(option.negate ? alias.preset(false) : alias);
    }
}
