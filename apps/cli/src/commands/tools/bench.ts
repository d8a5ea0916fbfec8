/** `redoubt test bench`: runs the benchmarks, which are in the repository but not in the installed package. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { CommandFailure } from "../../failure.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";

const scripts = resolve(INSTALLATION_ROOT, "tooling", "setup", "run.mjs");

export function registerBench(parent: Command): void {
  parent
    .command("bench")
    .description("benchmark a temporary cluster against unprotected servers (needs a clone of the repository)")
    .argument("[flags...]", "flags of npm run bench, such as --paper for the full evaluation")
    .allowUnknownOption()
    .addHelpText("after", "\nFor all flags, run: npm run bench -- --help")
    .action((flags: readonly string[]) => {
      if (!existsSync(scripts))
        throw new CommandFailure(
          "bench needs a clone of the repository; the installed package does not include the benchmarks",
        );
      const given = flags.map((flag, index) => (flags[index - 1] === "--out" ? resolve(flag) : flag));
      const { status } = spawnSync(process.execPath, [scripts, "bench", ...given], { stdio: "inherit" });
      process.exitCode = status ?? 1;
    });
}
