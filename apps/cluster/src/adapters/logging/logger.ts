/**
 * A process's log: one line of JSON per event on stdout, which the supervisor redirects to the log file.
 *
 * Writes are unbuffered, because the last lines before a kill -9 matter most. Therefore nothing on the request path
 * logs at "info" or above, and repeated lines are collapsed (repeated-lines.ts). Fields whose names mark them as secret
 * are always redacted.
 */
import { type DestinationStream, destination, type Logger, pino, stdTimeFunctions } from "pino";
import { foldRepeated } from "./repeated-lines.ts";

declare module "pino" {
  /** Every line has these already. Pino would write the key twice, and a log collector would keep only one value. */
  interface LogFnFields {
    level?: never;
    time?: never;
    name?: never;
    pid?: never;
    msg?: never;
  }
}

export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

const SECRET_FIELDS = ["key", "password", "token", "secret", "authorization", "cookie", "privateKeyPem"];

const WAITING_BYTES_MAX = 64 * 1024;

export interface LoggerOptions {
  /** The process's name in the cluster. */
  readonly name: string;
  readonly level: LogLevel;
  /** Fields of every line. */
  readonly fields?: Readonly<Record<string, string | number>>;
  /** Where the lines go; default stdout. */
  readonly stream?: DestinationStream;
}

/** Makes the logger of a process. Children (`log.child({…})`) share its stream. */
export function createLogger({ name, level, fields, stream }: LoggerOptions): Logger {
  return pino(
    {
      level,
      base: { name, pid: process.pid, ...fields },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      redact: {
        paths: SECRET_FIELDS.flatMap((field) => [field, `*.${field}`]),
        censor: "(secret)",
      },
    },
    foldRepeated(stream ?? linesTo(1)),
  );
}

/**
 * Where lines go that must not end the process: while its disk is full the first of them wait, and others are lost.
 * @param file its descriptor
 */
export function linesTo(file: number): DestinationStream {
  const stream = destination({ dest: file, sync: true, maxLength: WAITING_BYTES_MAX });
  stream.on("error", () => undefined);
  return stream;
}
