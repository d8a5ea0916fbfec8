/** Plural names of the components, for the audit log and for messages. */
import type { FeedComponent } from "@redoubt/shared";

const TITLES: Readonly<Record<FeedComponent, string>> = {
  "traffic-regulator": "Traffic regulators",
  "execution-server": "Execution servers",
  "acceptance-test-server": "Acceptance test servers",
  "state-replica": "Replicas",
  "state-master": "Masters",
  "configuration-manager": "Configuration managers",
};

export const componentTitle = (component: FeedComponent): string => TITLES[component];
