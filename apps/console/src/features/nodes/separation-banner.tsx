import { NOT_SEPARATED, separationWarning } from "@redoubt/shared";
import type { NodeDetail } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";

export function SeparationBanner({ nodes }: { nodes: readonly Pick<NodeDetail, "servers">[] }) {
  const warning = separationWarning(nodes.flatMap(({ servers }) => servers));
  if (warning === undefined) return null;
  return (
    <Banner tone="warn" title={NOT_SEPARATED} className="mb-4">
      {inert(warning)}
    </Banner>
  );
}
