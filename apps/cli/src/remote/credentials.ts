/** Reads and checks what a remote command needs, before anything is sent. */
import { X509Certificate } from "node:crypto";
import { readText } from "../arguments/input-files.ts";
import { CommandFailure } from "../failure.ts";
import type { Connection } from "./options.ts";

const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;

/** The origins of a comma-separated list of URLs. */
export function originsOf(list: string): string[] {
  return list.split(",").map((text) => {
    const url = URL.canParse(text) ? new URL(text) : undefined;
    // The text is not repeated, because it might contain a token.
    if (!url || !/^https?:$/.test(url.protocol) || url.username !== "" || url.password !== "")
      throw new CommandFailure(
        "--url: a URL such as https://redoubt.example.org:7497 expected, without credentials",
        2,
      );
    if (url.protocol === "http:" && !LOOPBACK.test(url.hostname))
      throw new CommandFailure(`--url ${url.origin}: https expected; a token must not cross a network unencrypted`, 2);
    return url.origin;
  });
}

/** Undefined if none is given. A file takes precedence over REDOUBT_API_TOKEN. */
export function tokenOf({ token, tokenFile }: Connection): string | undefined {
  if (tokenFile === undefined) return token;
  if (/^rat_[\w-]{43}$/.test(tokenFile))
    throw new CommandFailure("--token-file: the name of a file expected, not the token itself", 2);
  const text = readText(`--token-file ${tokenFile}`, tokenFile).trim();
  if (/^rat_[\w-]{1,200}$/.test(text)) return text;
  throw new CommandFailure(`--token-file ${tokenFile}: only a token from redoubt token add expected in it`, 2);
}

/** Undefined: trust the public authorities. */
export function authorityOf({ caFile }: Connection): string | undefined {
  if (caFile === undefined) return undefined;
  const text = readText(`--ca-file ${caFile}`, caFile);
  try {
    new X509Certificate(text);
    return text;
  } catch {
    throw new CommandFailure(`--ca-file ${caFile}: a certificate in PEM form expected`, 2);
  }
}
