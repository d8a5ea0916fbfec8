/** Options of the HTTPS port for remote administration. */
import { isIP } from "node:net";
import { UsageError } from "../../../runtime/command-errors.ts";
import type { RemoteOptions, RemoteSettings } from "../../../runtime/configuration/remote-file.ts";
import { NONE, tlsOf } from "./listener-options.ts";

/** Names given with `--admin-name`. @limit Administration */
const ADMIN_NAMES_MAX = 32;
const HOST_NAME = /^(?=.{1,253}$)(?:[a-z0-9][a-z0-9-]{0,62}\.)*[a-z][a-z0-9-]{0,62}$/;

/** Each given flag replaces its saved value. Throws UsageError naming the flag. */
export function remoteOf(
  recorded: RemoteSettings | undefined,
  given: RemoteOptions = {},
  { readsFiles = true } = {},
): RemoteSettings | undefined {
  const { address = recorded?.address, names = [], tlsCert, tlsKey, openMetrics = recorded?.openMetrics } = given;
  if (address === undefined || address === NONE) {
    if ([...names, tlsCert ?? NONE, tlsKey ?? NONE].some((value) => value !== NONE) || given.openMetrics)
      throw new UsageError("--admin-address: expected too, such as 0.0.0.0; without it the HTTPS port stays closed");
    return undefined;
  }
  if (isIP(address) === 0)
    throw new UsageError(`--admin-address ${address}: an address of this machine expected, 0.0.0.0 for all, or none`);
  const tls = tlsOf(recorded?.tls, tlsCert, tlsKey, { flag: "--admin-tls", readsFiles });
  return {
    address,
    names: names.length === 0 ? (recorded?.names ?? []) : checkNames(names.filter((name) => name !== NONE)),
    ...(tls && { tls }),
    ...(openMetrics && { openMetrics }),
  };
}

function checkNames(given: readonly string[]): string[] {
  const names = [...new Set(given.map((name) => name.toLowerCase()))];
  if (names.length > ADMIN_NAMES_MAX) throw new UsageError(`--admin-name: at most ${ADMIN_NAMES_MAX} expected`);
  const wrong = names.find((name) => !HOST_NAME.test(name) && (isIP(name) === 0 || name.includes("%")));
  if (wrong !== undefined)
    throw new UsageError(`--admin-name ${wrong}: a host name or an IP address expected, without scheme or port`);
  return names;
}
