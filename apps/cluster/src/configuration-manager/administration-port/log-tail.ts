/** Reads the last lines of a log file, in bounded time and memory whatever its writer put there. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { AdministrationError, type LogLevel, type LogLine, logLevels } from "../administration/index.ts";

const BYTES_READ_MAX = 256 * 1024;
const TEXT_LENGTH_MAX = 2_000;

/**
 * Oldest first. Includes the rotated file when the current one is short.
 * @param level lowest level wanted; lines without a level are always included
 */
export async function tailLog(path: string, limit: number, level: LogLevel): Promise<LogLine[]> {
  const current = await readEnd(path, BYTES_READ_MAX);
  const rotated = await readEnd(`${path}.1`, BYTES_READ_MAX - current.bytes);
  const wanted: LogLine[] = [];
  for (const text of [...rotated.lines, ...current.lines].reverse()) {
    const line = parseLine(text);
    if (line.level === null || logLevels.indexOf(line.level) >= logLevels.indexOf(level)) wanted.push(line);
    if (wanted.length >= limit) break;
  }
  return wanted.reverse();
}

async function readEnd(path: string, bytesMax: number): Promise<{ lines: string[]; bytes: number }> {
  let file: FileHandle | undefined;
  try {
    // A compromised server could replace its log by a link to a secret, or by a pipe that blocks the reader.
    file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const stats = await file.stat();
    if (!stats.isFile()) throw new Error("not a regular file");
    const start = Math.max(0, stats.size - bytesMax);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(stats.size - start), 0, stats.size - start, start);
    const lines = buffer.toString("utf8", 0, bytesRead).split("\n");
    return { lines: lines.slice(start > 0 ? 1 : 0).filter((line) => line.trim() !== ""), bytes: bytesRead };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return { lines: [], bytes: 0 };
    throw new AdministrationError("unavailable", `The log file cannot be read (${code ?? message}).`);
  } finally {
    await file?.close();
  }
}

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
