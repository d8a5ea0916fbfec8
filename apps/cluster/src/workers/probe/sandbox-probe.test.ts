import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import type { LoadedApplication } from "../../applications/load-application.ts";
import { createExecutionPool } from "../execution-pool.ts";
import { librariesIn } from "./node-files.ts";
import { withAppArmorHint } from "./sandbox-probe.ts";
import { probeSandbox } from "../sandbox.ts";

let scratch: TemporaryDirectory;
beforeEach(() => {
  scratch = temporaryDirectory();
});
afterEach(() => scratch.remove());

/** The sandbox of a host whose bubblewrap is this shell script. */
function inForceWith(script: string) {
  const bubblewrap = join(scratch.path, "bwrap");
  writeFileSync(bubblewrap, `#!/bin/sh\n${script}`, { mode: 0o755 });
  return probeSandbox({ bubblewrap, unshare: "/none", setpriv: "/none", prlimit: "/none" }, null).inForce;
}

test("a sandbox in which Node.js only prints its version is not used, and the cause is reported", () => {
  const inForce = inForceWith(
    `case "$*" in *--version) exit 0;; esac; printf '\\nCannot load builtin\\n 1: 0x7b\\n' >&2; exit 134`,
  );
  expect(inForce.bubblewrap).toBe(false);
  expect(inForce.description).toMatch(/bubblewrap is not available.*\(cause: Cannot load builtin\)$/);
});

test("a sandbox that exits with 0 but starts no worker is not used", () => {
  expect(inForceWith("exit 0")).toMatchObject({ bubblewrap: false, description: expect.stringContaining("code 0") });
});

test("a long cause does not make the description too long for a health report", () => {
  expect(inForceWith(`echo ${"x".repeat(900)} >&2; exit 1`).description.length).toBeLessThanOrEqual(500);
});

test("a worker that does not start is reported with its cause, although no request waits for it", async () => {
  writeFileSync(join(scratch.path, "execution.mjs"), 'throw new RangeError("this host lacks something");');
  writeFileSync(join(scratch.path, "contract.json"), "{}");
  const [application, ignore] = [{ directory: scratch.path } as LoadedApplication, () => {}];
  const detail = await new Promise<string>((onStartFailed) => {
    const handlers = { onRead: ignore, onFinished: ignore, onFailed: ignore, onStartFailed };
    const pool = createExecutionPool({ application, workers: 1, handlers });
    onTestFinished(() => pool.close());
  });
  expect(detail).toBe("the worker process exited with code 1: RangeError: this host lacks something");
});

test("libraries have the names under which the loader looks for them", () => {
  const listing = [
    "\tlinux-vdso.so.1 (0x00007f717072b000)",
    "\tlibnode.so.147 => /opt/my conda/bin/../lib/./libnode.so.147 (0x00007f716d000000)",
    "\tlibgone.so.1 => not found",
    "\t/lib64/ld-linux-x86-64.so.2 (0x00007f717072d000)",
  ];
  expect(librariesIn(listing.join("\n"))).toEqual(["/opt/my conda/lib/libnode.so.147", "/lib64/ld-linux-x86-64.so.2"]);
});

test("AppArmor is named only where it restricts user namespaces", () => {
  const [setting, denied] = [join(scratch.path, "setting"), "bwrap: setting up uid map: Permission denied"];
  expect(withAppArmorHint(denied, setting)).toBe(denied);
  writeFileSync(setting, "1\n");
  expect(withAppArmorHint(denied, setting)).toContain("AppArmor");
  expect(withAppArmorHint("Cannot load builtin", setting)).toBe("Cannot load builtin");
});
