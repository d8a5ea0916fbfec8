"use client";
/** One erasure: what it waits for, and then its receipt. */
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { type Fact, Facts } from "@/ui/facts";
import { CommandLine } from "@/ui/hash";
import { Section } from "@/ui/page";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { ApprovalOf } from "../approvals/approval-card";
import { Copies, countsOf, type Erasure, isOpen, Versions } from "./parts";

const POLL_MS = 1_000;

export function Receipt({ id }: { id: string }) {
  const { data, error } = useQuery({
    ...useTRPC().erasures.show.queryOptions({ id }),
    refetchInterval: ({ state }) => (state.data && isOpen(state.data) ? POLL_MS : false),
  });
  if (data === undefined) return <Unavailable error={error} what="the erasure" />;
  const { title, state, requestedBy, requestedAt, reason, approvedBy, receipt, notice } = data;
  const asked = (
    <span key="asked">
      {inert(requestedBy)}, <Time iso={requestedAt} />: “{inert(reason)}”
    </span>
  );
  const facts: Fact[] = [["Asked by", asked]];
  if (approvedBy !== null) facts.push(["Approved by", inert(approvedBy)]);
  if (receipt) {
    const shared = receipt.sharedWith > 0 ? `, together with ${plural(receipt.sharedWith, "other erasure")}` : "";
    facts.push(["Erased", `${countsOf(receipt)}${shared}.`]);
    facts.push(["Confirmed by", `${receipt.confirmedBy.join(", ")} (decided in slot ${formatCount(receipt.slot)})`]);
  }
  facts.push(["Objects", <Versions key="objects" {...data} limit={20} />]);
  if (receipt) facts.push(["Stays", "The newest version of each object, and who wrote the erased ones and when."]);
  if (receipt || state === "awaiting-approval") facts.push(["Still in", <Copies key="copies" {...data} />]);
  return (
    <Section
      id="receipt"
      title={<span className="[overflow-wrap:anywhere]">{inert(title)}</span>}
      aside={`erasure ${data.id}`}
      className="rounded-md border border-line bg-surface p-4"
    >
      <div className="flex flex-col gap-3">
        {state === "awaiting-approval" ? <ApprovalOf subject={data.id} /> : <Outcome erasure={data} />}
        {state !== "cancelled" && notice !== null && <Banner tone="warn" title={inert(notice)} />}
        <Facts facts={facts} />
        <CommandLine command={`npx redoubt erasure show ${data.id}`} />
      </div>
    </Section>
  );
}

function Outcome({ erasure: { state, progress, notice, receipt, finishedAt } }: { erasure: Erasure }) {
  if (state === "cancelled")
    return (
      <Banner tone="idle" title="Cancelled">
        {inert(notice ?? "")}
      </Banner>
    );
  if (!receipt || finishedAt === null)
    return (
      <Banner tone="accent" title={state === "queued" ? "Queued for the next pass" : "Erasing"}>
        <span className="block first-letter:uppercase">{inert(progress ?? "starting")}</span>
      </Banner>
    );
  return (
    <Banner tone="good" title="Erased, and confirmed by every replica">
      Finished at <Time iso={finishedAt} />.{" "}
      {receipt.undelivered > 0 && "Effects that were undelivered then are erased once they are delivered or discarded."}
    </Banner>
  );
}
