/** The Redoubt version that each node's agent runs. */
import type { NodeDetail } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";

export const versionText = ({ version }: NodeDetail): string => inert(version ?? "not reported");

export function MixedVersions({ nodes }: { nodes: readonly NodeDetail[] }) {
  const versions = new Set(nodes.filter(({ state }) => state === "up").map(versionText));
  if (versions.size < 2) return null;
  return (
    <Banner tone="warn" title="The nodes run different versions of Redoubt" className="mb-4">
      This is normal during a rolling upgrade. Otherwise, install the same version on every host.
    </Banner>
  );
}
