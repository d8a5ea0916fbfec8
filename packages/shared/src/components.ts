/** Components that run as numbered servers (`<component>-<n>`) and have a replication degree. */
export const SERVER_COMPONENTS = [
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-replica",
  "state-master",
  "configuration-manager",
] as const;

export type ServerComponent = (typeof SERVER_COMPONENTS)[number];

/** The paper's seven components, all of which hold certificates. Folders, certificates and pages use these names. */
export const COMPONENTS = [...SERVER_COMPONENTS, "node-agent"] as const;

export type Component = (typeof COMPONENTS)[number];

export const isComponent = (text: unknown): text is Component => COMPONENTS.includes(text as Component);

/** `state-replica-2` → `state-replica`; undefined when the name is not of the form `<component>-<n>`. */
export function componentOf(server: string): Component | undefined {
  const match = /^(.+)-(\d{1,4})$/.exec(server);
  return match && isComponent(match[1]) ? match[1] : undefined;
}

const REQUEST_PATH: ReadonlySet<string> = new Set<Component>([
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-replica",
  "state-master",
]);

/** These components share one protocol, so servers from before and after a change of it cannot work together. */
export const isOnRequestPath = (component: string): boolean => REQUEST_PATH.has(component);

/** The API calls a standby server `backup`, which to a reader means an archive. */
export const formatRole = (role: string): string => (role === "backup" ? "standby" : role);
