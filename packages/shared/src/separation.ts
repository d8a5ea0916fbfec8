/** Privilege separation of servers (docs/security/sandbox.md). */
import type { Component } from "./components.ts";

/** These run no operation of the application, so no warning is raised if only they cannot be separated. */
const TRUSTED: readonly Component[] = ["state-master", "traffic-regulator"];

export const SEPARATED_COMPONENTS: readonly Component[] = [
  "execution-server",
  "state-replica",
  "acceptance-test-server",
  ...TRUSTED,
];

/** How a server's process is kept from the rest of its host. Its node agent reports this, not the server. */
export type Separation =
  | {
      readonly mechanism: "user";
      readonly userId: number;
      /** The process has a mount namespace that holds only its own files and the programs. */
      readonly privateFiles: boolean;
    }
  | { readonly mechanism: "bubblewrap" }
  | { readonly mechanism: "none"; readonly reason: string };

export function describeSeparation(separation: Separation): string {
  if (separation.mechanism === "none") return `none (${separation.reason})`;
  if (separation.mechanism === "bubblewrap") return "bubblewrap";
  return separation.privateFiles ? "own user ID and private file system" : "own user ID";
}

export const NOT_SEPARATED = "Servers that run application code are not separated";

/** What an intruder gains and why, or undefined if every server that runs application code is separated. */
export function separationWarning(
  servers: readonly { readonly name: string; readonly component?: string; readonly separation?: Separation }[],
): string | undefined {
  const exposed = servers.flatMap(({ name, component, separation }) =>
    separation?.mechanism === "none" && !TRUSTED.some((trusted) => trusted === component)
      ? [{ name, reason: separation.reason }]
      : [],
  );
  if (exposed.length === 0) return undefined;
  const names = exposed
    .map(({ name }) => name)
    .sort((one, other) => one.length - other.length || (one < other ? -1 : 1));
  const reasons = [...new Set(exposed.map(({ reason }) => reason))];
  return `An intruder in ${names.join(", ")} can read all keys and data of the cluster. Cause: ${reasons.join("; ")}. See docs/security/sandbox.md#when-no-mechanism-works.`;
}
