import type { FeedComponent } from "@redoubt/shared";

const shortNames: Record<FeedComponent, string> = {
  "traffic-regulator": "regulator",
  "execution-server": "execution",
  "state-replica": "replica",
  "acceptance-test-server": "test",
  "state-master": "master",
  "configuration-manager": "manager",
};

/** A server's name as the picture spells it, such as "replica 2". */
export const chipLabel = ({ name, component }: { name: string; component: FeedComponent }): string =>
  `${shortNames[component]} ${name.slice(name.lastIndexOf("-") + 1)}`;
