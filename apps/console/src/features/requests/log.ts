/** Which of the regulator's logs is shown, and for which client: kept in the URL. Pure. */
export const logs = [
  { log: "L2", title: "Verified", sentence: "L2: verified requests, newest first." },
  { log: "L3", title: "Pending", sentence: "L3: admitted requests that have no outcome yet, newest first." },
  { log: "L1", title: "Quarantined or invalid", sentence: "L1: quarantined, invalid and unauthorised requests." },
] as const;

export type LogName = (typeof logs)[number]["log"];

export interface LogView {
  log: LogName;
  /** Includes the cluster's own requests, which create the first objects. */
  internal: boolean;
  /** Empty: all clients. */
  client: string;
}

const shown = 100;
const nameLengthMax = 200;

export function readLogView(read: (name: string) => unknown): LogView {
  const client = read("client");
  return {
    log: logs.find(({ log }) => log === read("log"))?.log ?? "L2",
    internal: read("internal") === "shown",
    client: typeof client === "string" ? client.trim().slice(0, nameLengthMax) : "",
  };
}

export const addressOfLog = ({ log, internal, client }: LogView): string =>
  `/requests?${new URLSearchParams({ log, ...(internal ? { internal: "shown" } : {}), ...(client === "" ? {} : { client }) })}`;

export const logInput = ({ log, internal, client }: LogView) => ({
  log,
  limit: shown,
  internal,
  ...(client === "" ? {} : { client }),
});
