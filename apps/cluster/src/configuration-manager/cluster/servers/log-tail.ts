/** Reads the last lines of a log file, in bounded time and memory whatever its writer put there. */
import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { readPiece } from "../../../runtime/calls/file-operations.ts";
import { AdministrationError } from "../../api/actor.ts";
import type { Agents } from "../nodes/agents.ts";
import { type LogLevel, logLevels, type LogLine } from "./types.ts";

const BYTES_READ_MAX = 256 * 1024;
const TEXT_LENGTH_MAX = 2_000;

/** The last bytes of a file, and whether they begin after its start. */
type ReadEnd = (path: string, bytesMax: number) => Promise<{ readonly bytes: Uint8Array; readonly isCut: boolean }>;

/**
 * Oldest first. Includes the rotated file when the current one is short.
 * @param level lowest level wanted; lines without a level are always included
 */
export async function tailLog(
  path: string,
  limit: number,
  level: LogLevel,
  read: ReadEnd = readHere,
): Promise<LogLine[]> {
  const current = await linesAtEnd(read, path, BYTES_READ_MAX);
  const rotated = await linesAtEnd(read, `${path}.1`, BYTES_READ_MAX - current.bytes);
  const wanted: LogLine[] = [];
  for (const text of [...rotated.lines, ...current.lines].reverse()) {
    const line = parseLine(text);
    if (line.level === null || logLevels.indexOf(line.level) >= logLevels.indexOf(level)) wanted.push(line);
    if (wanted.length >= limit) break;
  }
  return wanted.reverse();
}

async function linesAtEnd(read: ReadEnd, path: string, bytesMax: number): Promise<{ lines: string[]; bytes: number }> {
  try {
    const { bytes, isCut } = await read(path, bytesMax);
    const lines = Buffer.from(bytes).toString("utf8").split("\n");
    return { lines: lines.slice(isCut ? 1 : 0).filter((line) => line.trim() !== ""), bytes: bytes.length };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // An agent's error arrives as text.
    if (message.includes("ENOENT")) return { lines: [], bytes: 0 };
    throw new AdministrationError("unavailable", `The log file cannot be read (${code ?? message}).`);
  }
}

async function readHere(path: string, bytesMax: number): ReturnType<ReadEnd> {
  // A compromised server could replace its log by a link to a secret, or by a pipe that blocks the reader.
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const stats = await file.stat();
    if (!stats.isFile()) throw new Error("not a regular file");
    const start = Math.max(0, stats.size - bytesMax);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(stats.size - start), 0, stats.size - start, start);
    return { bytes: buffer.subarray(0, bytesRead), isCut: start > 0 };
  } finally {
    await file.close();
  }
}

/** For paths relative to the data folder of a node on another host. */
export const readThrough =
  (agents: Pick<Agents, "ask">, node: string): ReadEnd =>
  async (path, bytesMax) => {
    // Reading beyond the end returns only the size.
    const { size } = await agents.ask(node, readPiece, { path, offset: 2 ** 50 });
    const offset = Math.max(0, size - bytesMax);
    const { bytes } = await agents.ask(node, readPiece, { path, offset });
    return { bytes: bytes.subarray(0, size - offset), isCut: offset > 0 };
  };

const cut = (text: string): string => (text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text);

function parseLine(text: string): LogLine {
  const plain = { at: null, level: null, message: cut(text), fields: "" };
  if (!text.startsWith("{")) return plain;
  try {
    const { time, level, msg, name: _name, pid: _pid, ...fields } = JSON.parse(text) as Record<string, unknown>;
    if (typeof time !== "string" || typeof msg !== "string") return plain;
    return {
      at: new Date(time).toISOString(),
      level: logLevels.find((each) => each === level) ?? null,
      message: cut(msg),
      fields: Object.keys(fields).length === 0 ? "" : cut(JSON.stringify(fields)),
    };
  } catch {
    return plain;
  }
}
