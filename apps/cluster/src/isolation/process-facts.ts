/** What the kernel reports about a frozen process: its program, open files and connections. */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { threadsOf } from "../adapters/supervisor/index.ts";
import { tryOr } from "../adapters/try-or.ts";

export interface Socket {
  readonly protocol: string;
  readonly local: string;
  readonly remote: string;
}

export interface ProcessFacts {
  readonly pid: number;
  readonly commandLine: readonly string[];
  readonly program: string | undefined;
  readonly folder: string | undefined;
  /** Lines of `status`: name, state, users, memory, capabilities, confinement. */
  readonly status: readonly string[];
  readonly threads: readonly { readonly id: number; readonly name: string }[];
  readonly openFiles: readonly { readonly number: number; readonly target: string; readonly socket?: Socket }[];
}

const FILES_MAX = 10_000;
/** The value of an argument with such a name may be a secret, whether it follows the name or is joined by `=`. */
const SECRET_NAME = /^(-{0,2}[\w-]*(?:token|secret|password|key)[\w-]*)(=.*)?$/i;

export function withoutSecrets(words: readonly string[]): string[] {
  return words.map((word, at) => {
    const [, name, value] = SECRET_NAME.exec(word) ?? [];
    if (value !== undefined) return `${name}=•••`;
    const before = words[at - 1];
    const isValue = before?.startsWith("-") === true && !before.includes("=") && SECRET_NAME.test(before);
    return isValue && !word.startsWith("-") ? "•••" : word;
  });
}

const text = (path: string): string => tryOr(() => readFileSync(path, "utf8"), "");

/** `0100007F:1CE8` → `127.0.0.1:7400`; the kernel writes words of four bytes with the last byte first. */
export function addressOf(hex: string): string {
  const [address = "", port = ""] = hex.split(":");
  const bytes = (address.match(/.{8}/g) ?? []).flatMap((word) => [...Buffer.from(word, "hex").reverse()]);
  const number = Number.parseInt(port, 16);
  if (bytes.length === 4) return `${bytes.join(".")}:${number}`;
  const groups = Array.from({ length: 8 }, (_, at) =>
    (((bytes[at * 2] ?? 0) << 8) | (bytes[at * 2 + 1] ?? 0)).toString(16),
  );
  return `[${groups.join(":")}]:${number}`;
}

/** The sockets in the process's network namespace, by inode. */
function socketsOf(pid: number): Map<string, Socket> {
  const sockets = new Map<string, Socket>();
  for (const protocol of ["tcp", "tcp6", "udp", "udp6"])
    for (const line of text(`/proc/${pid}/net/${protocol}`).split("\n").slice(1)) {
      const [, local, remote, , , , , , , inode] = line.trim().split(/\s+/);
      if (local && remote && inode)
        sockets.set(inode, { protocol, local: addressOf(local), remote: addressOf(remote) });
    }
  for (const line of text(`/proc/${pid}/net/unix`).split("\n").slice(1)) {
    const [, , , , , , inode, path = ""] = line.trim().split(/\s+/);
    if (inode) sockets.set(inode, { protocol: "unix", local: path, remote: "" });
  }
  return sockets;
}

export function processFacts(pid: number): ProcessFacts {
  const folder = `/proc/${pid}`;
  const sockets = socketsOf(pid);
  const numbers = tryOr(() => readdirSync(`${folder}/fd`), []).slice(0, FILES_MAX);
  return {
    pid,
    commandLine: withoutSecrets(text(`${folder}/cmdline`).split("\0").slice(0, -1)),
    program: tryOr(() => readlinkSync(`${folder}/exe`), undefined),
    folder: tryOr(() => readlinkSync(`${folder}/cwd`), undefined),
    status: text(`${folder}/status`).trimEnd().split("\n"),
    threads: threadsOf(pid).map((id) => ({ id: Number(id), name: text(`${folder}/task/${id}/comm`).trim() })),
    openFiles: numbers.map((number) => {
      const target = tryOr(() => readlinkSync(`${folder}/fd/${number}`), "not shown");
      const socket = sockets.get(/^socket:\[(\d+)\]$/.exec(target)?.[1] ?? "");
      return { number: Number(number), target, ...(socket && { socket }) };
    }),
  };
}
