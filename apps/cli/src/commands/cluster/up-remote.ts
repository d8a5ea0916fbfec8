/** The flags of `redoubt up` that open the HTTPS port for remote administration. */
import { resolve } from "node:path";
import type { Command } from "commander";

export interface AdminPortOptions {
  readonly adminAddress?: string;
  readonly adminName?: readonly string[];
  readonly adminTlsCert?: string;
  readonly adminTlsKey?: string;
  readonly openMetrics?: boolean;
}

/** `none` clears the value saved by an earlier start. */
export const fileOrNone = (file: string | undefined): string | undefined =>
  file === undefined || file === "none" ? file : resolve(file);

export const withAdminPort = (command: Command): Command =>
  command
    .option(
      "--admin-address <address>",
      "serve the console, the administration API and the metrics over HTTPS on this address, at the port base + 97; 0.0.0.0 for all, none to stop",
    )
    .option(
      "--admin-name <host>",
      "a host name or address under which that port is reached; the first is used in links (repeatable)",
      (name: string, before: readonly string[] = []) => [...before, name],
    )
    .option(
      "--admin-tls-cert <file>",
      "TLS certificate chain (PEM) for that port (default: issued by the cluster's own authority)",
    )
    .option("--admin-tls-key <file>", "private key (PEM) of that certificate")
    .option("--open-metrics", "serve /metrics on that port without an API token")
    .option("--no-open-metrics", "require an API token for /metrics again");

/** In the launcher's form. */
export const adminPortOf = (options: AdminPortOptions): object => ({
  address: options.adminAddress,
  names: options.adminName,
  tlsCert: fileOrNone(options.adminTlsCert),
  tlsKey: fileOrNone(options.adminTlsKey),
  openMetrics: options.openMetrics,
});
