"use client";
import { useQueryState } from "nuqs";
import { Banner } from "@/ui/banner";
import { CommandLine } from "@/ui/hash";
import { ParentLink } from "@/ui/link";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { TwoPersonRule } from "../quarantine/two-person-rule";
import { ApprovalCard } from "./approval-card";
import { useApprovals } from "./use-approvals";

export function ApprovalsPanel() {
  const { data, error } = useApprovals();
  // The one that a mail links to comes first.
  const [id] = useQueryState("id");
  const approvals = data?.toSorted((one, other) => Number(other.approvalId === id) - Number(one.approvalId === id));
  return (
    <>
      <PageHeader
        title="Approvals"
        above={<ParentLink href="/quarantine">Quarantine</ParentLink>}
        sentence="Releases, repairs and erasures that await a second person."
      />
      <div className="mb-8 flex flex-col gap-4">
        {approvals === undefined && <Unavailable error={error} what="the approvals" />}
        {approvals && id !== null && approvals[0]?.approvalId !== id && (
          <Banner tone="idle" title="The approval of this link has been answered or withdrawn, or has expired." />
        )}
        {approvals?.length === 0 && <Empty title="Nothing awaits approval" />}
        {approvals?.map((approval) => (
          <ApprovalCard key={approval.approvalId} approval={approval} />
        ))}
      </div>
      <TwoPersonRule />
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt approval list" />
      </div>
    </>
  );
}
