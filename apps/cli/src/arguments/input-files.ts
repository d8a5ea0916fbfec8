/** Reads the small files that options name, and secrets, which must not be arguments: every user can read those. */
import { closeSync, openSync, readSync } from "node:fs";
import { decodeTextFile } from "@redoubt/shared";
import { readSecretVariable, type SecretVariable } from "../env.ts";
import { CommandFailure } from "../failure.ts";

const FILE_BYTES_MAX = 2 ** 20;
const STANDARD_INPUT = 0;

/**
 * The file may be a pipe, so its size is not known beforehand.
 * @param label names the file in errors
 */
export function readText(label: string, file: string | typeof STANDARD_INPUT): string {
  const bytes = Buffer.alloc(FILE_BYTES_MAX + 1);
  let length = 0;
  try {
    const descriptor = file === STANDARD_INPUT ? file : openSync(file, "r");
    for (let count = -1; count !== 0; length += count)
      count = readSync(descriptor, bytes, length, bytes.length - length, null);
    if (file !== STANDARD_INPUT) closeSync(descriptor);
  } catch (error) {
    throw new CommandFailure(`${label}: cannot be read (${(error as NodeJS.ErrnoException).code})`, 2);
  }
  if (length > FILE_BYTES_MAX) throw new CommandFailure(`${label}: at most 1 MiB expected`, 2);
  return decodeTextFile(bytes.subarray(0, length));
}

/**
 * The content of the file (`-` is standard input) without its final line breaks, or else the variable's value. Errors do not repeat
 * the file's name, which may be the secret itself.
 */
export function readSecret(flag: string, file: string | undefined, variable?: SecretVariable): string | undefined {
  const text =
    file === undefined
      ? variable && readSecretVariable(variable)
      : readText(flag, file === "-" ? STANDARD_INPUT : file);
  const secret = text?.replace(/[\r\n]+$/, "");
  if (secret === "") throw new CommandFailure(`${file === undefined ? variable : `${flag}: the file`} is empty`, 2);
  return secret;
}

/** Refuses an argument that is a URL with a user or a password. */
export function refuseCredentials(argument: string, flag: string): void {
  const url = URL.canParse(argument) ? new URL(argument) : undefined;
  if (url?.username || url?.password)
    throw new CommandFailure(`this URL contains credentials; pass it with ${flag}, not as an argument`, 2);
}

/** A URL that is given either as the argument or with `--url-file`. */
export function urlFrom(argument: string | undefined, file: string | undefined): string {
  const url = argument ?? readSecret("--url-file", file)?.trim();
  if (url !== undefined && (argument === undefined || file === undefined)) return url;
  throw new CommandFailure("specify exactly one of a URL and --url-file", 2);
}
