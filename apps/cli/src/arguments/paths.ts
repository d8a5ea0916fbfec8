/** Keeps URLs out of the values that name files and folders. As a path, `s3://bucket/x` would be a local folder named `s3:`. */
import { resolve } from "node:path";
import { isUrl, parseS3Url, S3_URL_EXPECTED, splitS3Version } from "@redoubt/shared";
import { type Argument, type Command, InvalidArgumentError, type Option } from "commander";
import { CommandFailure } from "../failure.ts";

const PATH_NAMES = /^(file|dir|folder|path)$/;

/** The error quotes only the scheme, because a URL may contain a password. */
export function refuseUrl(field: string, text: string, expected = "a local path"): void {
  if (isUrl(text))
    throw new CommandFailure(`${field}: expected ${expected}, not a URL with ${text.split("/")[0]}//`, 2);
}

/** An empty value, as from an unset shell variable, must not mean the current folder or no encryption. */
export function localPath(text: string): string {
  if (text === "") throw new InvalidArgumentError("expected a path");
  return resolve(text);
}

/** The parser of the values that may also be in a bucket. */
export const pathOrS3Url = (text: string): string => (isUrl(text) ? text : localPath(text));

/** The same for a value that is only read, and so may end in `?versionId=ID`. */
export const pathOrS3Version = (text: string): string => pathOrS3Url(text);

function checkS3Url(field: string, text: string): void {
  if (!/^s3:\//i.test(text)) refuseUrl(field, text, "a local path or s3://BUCKET/PATH");
  else if (!parseS3Url(text)) throw new CommandFailure(`${field}: ${S3_URL_EXPECTED}`, 2);
}

function guard(field: string, value: Option | Argument): void {
  const parse = value.parseArg;
  const check = parse === pathOrS3Url || parse === pathOrS3Version ? checkS3Url : refuseUrl;
  value.argParser((text: string, previous: unknown) => {
    check(field, parse === pathOrS3Version ? splitS3Version(text).url : text);
    return parse ? parse(text, previous) : text;
  });
}

/** Covers every option and argument whose value is called file, dir, folder or path. */
export function guardPaths(command: Command): void {
  for (const option of command.options)
    if (PATH_NAMES.test(/[<[](\w+)[>\]]$/.exec(option.flags)?.[1] ?? "")) guard(option.long ?? option.flags, option);
  for (const argument of command.registeredArguments)
    if (PATH_NAMES.test(argument.name()) && !argument.variadic) guard(argument.name(), argument);
  for (const child of command.commands) guardPaths(child);
}
