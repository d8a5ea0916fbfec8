/** The search form's fields, and the filter that they make. */
import type { Filter } from "./types";

export const filterFields = [
  { name: "client", label: "Client" },
  { name: "user", label: "End user" },
  { name: "operation", label: "Operation" },
  { name: "object", label: "Object, or type/" },
  { name: "executionServer", label: "Execution server" },
  { name: "epoch", label: "Epoch of its process", type: "number" },
  { name: "applicationVersion", label: "Version's hash" },
  { name: "requestId", label: "Request ID" },
  { name: "since", label: "Since", type: "datetime-local" },
  { name: "until", label: "Until", type: "datetime-local" },
] as const satisfies readonly { name: keyof Filter; label: string; type?: string }[];

/** Times are entered in the browser's zone. */
export function filterOf(typed: Readonly<Record<string, string>>): Filter {
  const entries = filterFields.flatMap(({ name }): [string, string | number][] => {
    const text = (typed[name] ?? "").trim();
    if (text === "") return [];
    if (name === "since" || name === "until") return [[name, new Date(text).toJSON() ?? text]];
    return [[name, name === "epoch" ? Number(text) : text]];
  });
  return Object.fromEntries(entries);
}
