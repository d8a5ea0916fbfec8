/** `redoubt bench`: measures a cluster of its own beside other servers. What measures is part of the repository, not of the package. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { CommandFailure } from "../../failure.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";

const scripts = resolve(INSTALLATION_ROOT, "tooling", "setup", "run.mjs");

export function registerBench(program: Command): void {
  program
    .command("bench")
    .description("measure what protection costs, beside servers without it; in a clone of the repository")
    .argument("[flags...]", "as npm run bench has them; --paper: the whole evaluation")
    .allowUnknownOption()
    .addHelpText("after", "\nAll its flags: npm run bench -- --help")
    .action((flags: readonly string[]) => {
      if (!existsSync(scripts))
        throw new CommandFailure("bench: only in a clone of the repository; this is the installed package");
      const given = flags.map((flag, index) => (flags[index - 1] === "--out" ? resolve(flag) : flag));
      const { status } = spawnSync(process.execPath, [scripts, "bench", ...given], { stdio: "inherit" });
      process.exitCode = status ?? 1;
    });
}
