/** What `redoubt join`, `up` and `status` print on a joined host. */
import {
  NOT_SEPARATED,
  type Separation,
  type ServerComponent,
  separationWarning,
  shellWord,
  shortRoles,
} from "@redoubt/shared";
import { print, printAdvice, printJson, printTable, state } from "../../output.ts";

/** As the launcher reports it. */
export interface JoinedStatus {
  readonly data: string;
  readonly cluster: string;
  readonly node: { readonly name: string; readonly address: string; readonly roles: readonly ServerComponent[] };
  readonly agentPid: number | null;
  readonly manager: string | null;
  readonly problem: string | null;
  readonly servers: readonly { name: string; pid: number | null; state: string; separation?: Separation }[];
}

const headline = ({ node, cluster }: JoinedStatus): string =>
  `${node.name} of ${cluster}, at ${node.address} (${shortRoles(node.roles).join(", ")})`;

export function presentJoined(status: JoinedStatus, json: boolean): void {
  if (json) printJson(status);
  else
    printAdvice(`
  Node   ${headline(status)}
  Data   ${status.data}

  Stop:  redoubt down --data ${shellWord(status.data)}
  Start: redoubt up --data ${shellWord(status.data)}
`);
}

export function printJoinedStatus(status: JoinedStatus): void {
  const { agentPid, manager, servers } = status;
  print(headline(status));
  print(`agent: ${agentPid === null ? "not running" : `pid ${agentPid}`}   manager: ${manager ?? "no answer"}\n`);
  const warning = separationWarning(servers);
  if (warning !== undefined) printAdvice(`WARNING: ${NOT_SEPARATED}.\n${warning}\n`);
  if (servers.length === 0) print("no server is placed on this node");
  else
    printTable(
      ["server", "pid", "state"],
      servers.map((server) => [server.name, server.pid ?? "–", state(server.state)]),
    );
}
