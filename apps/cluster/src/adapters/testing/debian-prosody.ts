/** The XMPP server that Debian installs, with a configuration of the test's own, on this machine only. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../postgres/instance-probe.ts";
import { makeTestFolder, removeTestFolder } from "../postgres/test-folders.ts";

const PROGRAM = "/usr/bin/prosody";
const DOMAIN = "localhost";

export const hasProsody = (): boolean => existsSync(PROGRAM) && process.getuid?.() === 0;

/** @param passwords by account, `name@localhost` */
export async function startProsody(
  passwords: Readonly<Record<string, string>>,
): Promise<{ readonly server: string; stop(): Promise<void> }> {
  const folder = await makeTestFolder();
  const port = await freePort();
  const accounts = join(folder, "data", DOMAIN, "accounts");
  mkdirSync(accounts, { recursive: true });
  for (const [account, password] of Object.entries(passwords)) {
    const name = encodeURIComponent(account.split("@")[0] ?? "").toLowerCase();
    writeFileSync(join(accounts, `${name}.dat`), `return { ["password"] = "${password}" };`);
  }
  const configuration = join(folder, "prosody.cfg.lua");
  writeFileSync(
    configuration,
    `run_as_root = true
data_path = "${join(folder, "data")}"
interfaces = { "127.0.0.1" }
c2s_ports = { ${port} }
modules_enabled = { "roster", "saslauth", "offline", "ping" }
modules_disabled = { "s2s", "tls", "http" }
c2s_require_encryption = false
allow_unencrypted_plain_auth = true
authentication = "internal_plain"
log = { info = "*console" }
VirtualHost "${DOMAIN}"
`,
  );
  const server = spawn(PROGRAM, ["-F", "--config", configuration], { stdio: ["ignore", "pipe", "ignore"] });
  const ended = once(server, "exit");
  const ready = new Promise<void>((resolve) => {
    server.stdout.on("data", (text: Buffer) => text.includes("Activated service 'c2s' on [") && resolve());
  });
  await Promise.race([ready, ended.then(() => Promise.reject(new Error("Debian's Prosody did not start")))]);
  return {
    server: `xmpp://127.0.0.1:${port}`,
    async stop() {
      server.kill();
      await ended;
      await removeTestFolder(folder);
    },
  };
}
