"use client";
/** The buttons that add, replace and remove nodes. */
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { InviteDialog, type LostNode } from "./invite-dialog";
import { MoveDialog } from "./move-dialog";
import { useNodeList } from "./node-list";

export type NodeChange =
  | { readonly kind: "invite"; readonly replaces?: LostNode }
  /** Without a name, it is a rebalancing. */
  | { readonly kind: "move"; readonly name?: string; readonly target?: string };

/** Undefined for a user who may not manage nodes. */
export type OpenChange = ((change: NodeChange) => void) | undefined;

export function NodeChangeDialog({
  change,
  onChange,
}: {
  change: NodeChange;
  onChange: (change: NodeChange | null) => void;
}) {
  const onClose = () => onChange(null);
  if (change.kind === "move") return <MoveDialog name={change.name} target={change.target} onClose={onClose} />;
  const { replaces } = change;
  if (!replaces) return <InviteDialog onClose={onClose} />;
  const onContinue = (target: string) => onChange({ kind: "move", name: replaces.name, target });
  return <InviteDialog replaces={replaces} onContinue={onContinue} onClose={onClose} />;
}

interface NodeButtonsProps {
  node: LostNode;
  isLost: boolean;
  open: NonNullable<OpenChange>;
}

export function NodeButtons({ node, isLost, open }: NodeButtonsProps) {
  const { name } = node;
  return (
    <span className="inline-flex flex-wrap justify-end gap-2">
      {isLost && (
        <Button size="sm" aria-label={`Replace ${name}`} onClick={() => open({ kind: "invite", replaces: node })}>
          Replace…
        </Button>
      )}
      <Button size="sm" aria-label={`Remove ${name}`} onClick={() => open({ kind: "move", name })}>
        Remove…
      </Button>
    </span>
  );
}

/** Revoked nodes whose servers have no other node yet. */
export function RevokedNodes({ open }: { open: OpenChange }) {
  return useNodeList()?.revoked.map((node) => (
    <Banner
      key={node.name}
      tone="warn"
      className="mb-4"
      title={`${node.name} is revoked, and ${node.servers.join(", ")} ${node.servers.length === 1 ? "is" : "are"} down.`}
      action={open && <NodeButtons node={node} isLost open={open} />}
    >
      They start again on a replacement host. To place them on the remaining nodes instead, remove {node.name}.
    </Banner>
  ));
}
