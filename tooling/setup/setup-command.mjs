/**
 * The command behind setup.mjs: prepares the checkout and does nothing else. Flags: `--no-console` leaves the console
 * unbuilt, `--json` ends with one line of JSON on standard output.
 */
import { prepare } from "./prepare.mjs";
import { projectRoot } from "./workspaces.mjs";

const HELP = `npm run setup -- [flags]

Installs missing packages and builds what has changed. Every other script does this first.

  --no-console         skip the console, which takes longest to build
  --json               end with one line of JSON
  --help               show this help
`;

const flags = process.argv.slice(2);
if (flags.includes("--help") || flags.includes("-h")) {
  process.stdout.write(HELP);
  process.exit(0);
}
const unknown = flags.find((flag) => flag !== "--no-console" && flag !== "--json");
if (unknown !== undefined) {
  process.stderr.write(`set-up: unknown flag ${unknown}; expected --no-console or --json\n`);
  process.exit(2);
}
try {
  const report = await prepare(projectRoot, flags.includes("--no-console") ? "no-console" : "all");
  if (flags.includes("--json")) process.stdout.write(`${JSON.stringify(report)}\n`);
} catch (error) {
  process.stderr.write(`set-up: ${/** @type {Error} */ (error).message}\n`);
  if (flags.includes("--json"))
    process.stdout.write(`${JSON.stringify({ error: /** @type {Error} */ (error).message })}\n`);
  process.exit(1);
}
