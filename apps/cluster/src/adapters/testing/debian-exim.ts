/** The mail server that Debian installs, with a configuration of the test's own, on this machine only. */
import { execFile, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePort } from "../postgres/instance-probe.ts";
import { makeTestFolder, removeTestFolder } from "../postgres/test-folders.ts";
import { waitUntil } from "./wait.ts";

const run = promisify(execFile);
const PROGRAM = "/usr/sbin/exim4";
const USER = "Debian-exim";

export const hasExim = (): boolean => existsSync(PROGRAM) && process.getuid?.() === 0;

export interface DebianExim {
  readonly port: number;
  /** Mails that were put into mailboxes. */
  mails(): string[];
  stop(): Promise<void>;
}

/** @param user the one mailbox, of example.org */
export async function startExim(user: string): Promise<DebianExim> {
  const folder = await makeTestFolder();
  const port = await freePort();
  const mailboxes = join(folder, "mailboxes");
  const configuration = join(folder, "exim.conf");
  mkdirSync(mailboxes);
  // Exim does not deliver mail as root.
  for (const path of [folder, mailboxes]) await run("chown", [USER, path]);
  writeFileSync(
    configuration,
    `spool_directory = ${join(folder, "spool")}
log_file_path = ${join(folder, "%slog")}
primary_hostname = mail.example.org
local_interfaces = 127.0.0.1
daemon_smtp_ports = ${port}
tls_advertise_hosts =
deliver_drop_privilege
acl_smtp_rcpt = recipients
begin acl
recipients:
  deny message = relay not permitted
       !domains = example.org
  require verify = recipient
  accept
begin routers
mailboxes:
  driver = accept
  domains = example.org
  local_parts = ${user}
  transport = mailbox
begin transports
mailbox:
  driver = appendfile
  directory = ${mailboxes}
  user = ${USER}
`,
    { mode: 0o644 },
  );
  const server = spawn(PROGRAM, ["-bdf", "-C", configuration], { stdio: "ignore", detached: true });
  const ended = new Promise<void>((resolve) => server.once("exit", () => resolve()));
  await waitUntil(() => listens(port), "Debian's exim4");
  return {
    port,
    mails: () =>
      readdirSync(mailboxes)
        .filter((name) => name.startsWith("q"))
        .map((name) => readFileSync(join(mailboxes, name), "utf8")),
    async stop() {
      // Kill the whole group, including deliveries in progress.
      if (server.pid !== undefined) process.kill(-server.pid);
      await ended;
      await removeTestFolder(folder);
    },
  };
}

const listens = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("connect", () => resolve(true));
    socket.once("error", () => resolve(false));
    socket.once("connect", () => socket.destroy());
  });
