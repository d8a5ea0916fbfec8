/**
 * Reads the files in which the configuration manager publishes its primary's address and the console's public address.
 * They are read again for every request.
 */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { SINGLE_SIGN_ON_FILE, type SingleSignOnSettings, singleSignOnSchema } from "@redoubt/shared";
import { z } from "zod";
import { environment } from "../env";
import { ownOrigins } from "./origins";

const schema = z.object({
  administration: z.array(z.object({ server: z.string(), url: z.url({ protocol: /^https?$/ }), primary: z.boolean() })),
});

/** Base URL of the manager's primary; null when the file names none (start-up, fail-over). */
export async function managerUrl(): Promise<string | null> {
  try {
    const endpoints = schema.parse(JSON.parse(await readFile(environment().REDOUBT_ENDPOINTS, "utf8")));
    return endpoints.administration.find(({ primary }) => primary)?.url.replace(/\/$/, "") ?? null;
  } catch {
    return null;
  }
}

/** The console address that an administrator configured; "" for its local address. */
const givenAddress = (): Promise<string> =>
  readFile(join(dirname(environment().REDOUBT_ENDPOINTS), "console-url"), "utf8").catch(() => "");

/** Addresses and networks of the proxies whose X-Forwarded-For is trusted. */
export async function trustedProxies(): Promise<string[]> {
  const file = join(dirname(environment().REDOUBT_ENDPOINTS), "console-proxies");
  return (await readFile(file, "utf8").catch(() => "")).split("\n").filter((line) => line !== "");
}

/** The origins from which users may log in. */
export async function consoleOrigins(): Promise<string[]> {
  const own = ownOrigins(environment().BETTER_AUTH_URL);
  const named = await givenAddress();
  return named === "" ? own : [...own, named];
}

/** The console's address for links and redirects. */
export const publicAddress = async (): Promise<string> =>
  (await givenAddress()) || new URL(environment().BETTER_AUTH_URL).origin;

/** The identity provider's settings; undefined when they are absent or invalid. */
export async function singleSignOnSettings(): Promise<SingleSignOnSettings | undefined> {
  const file = join(dirname(environment().REDOUBT_ENDPOINTS), "..", "secrets", SINGLE_SIGN_ON_FILE);
  const text = await readFile(file, "utf8").catch(() => "null");
  try {
    return singleSignOnSchema.safeParse(JSON.parse(text)).data;
  } catch {
    return undefined;
  }
}
