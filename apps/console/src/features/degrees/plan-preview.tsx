"use client";
import { groupTitles } from "@/features/overview/tolerance";
import type { DegreePlan } from "@/live/types";
import { formatBytes, formatDuration } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { useNow } from "@/ui/clock";
import { CommandLine } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { usePermission } from "../shell/use-permission";

export interface PlanPreviewProps {
  plan: DegreePlan;
  busy: boolean;
  onApply: () => void;
  onDiscard: () => void;
}

export function PlanPreview({ plan, busy, onApply, onDiscard }: PlanPreviewProps) {
  const mayApply = usePermission("degree.apply");
  const nowMs = useNow();
  const expired = nowMs !== null && Date.parse(plan.expiresAt) <= nowMs;
  const blocked = plan.blockers.length > 0;
  return (
    <section
      aria-label={`Plan for ${groupTitles[plan.component]}`}
      className="flex flex-col gap-3 rounded-md border border-accent/50 bg-surface p-4"
    >
      <div className="flex flex-wrap items-baseline justify-between gap-3">
        <h2 className="font-semibold">Plan</h2>
        <span className="text-ink-faint text-xs">nothing has changed yet</span>
      </div>
      <Comparison plan={plan} />
      {plan.warnings.map((warning) => (
        <Status key={warning} tone="warn" wrap>
          {warning}
        </Status>
      ))}
      {plan.blockers.map((blocker) => (
        <Banner key={blocker.sentence} tone="bad" title={blocker.sentence}>
          {blocker.remedy}
        </Banner>
      ))}
      <div className="flex flex-col gap-1">
        <Verdict name="Availability" verdict={plan.availability} />
        <Verdict name="Durability" verdict={plan.durability} />
        {plan.domains && <Verdict name="Failure domains" verdict={plan.domains} otherwise="warn" />}
      </div>
      <Steps plan={plan} />
      <div className="flex flex-wrap items-center gap-2">
        {mayApply && (
          <Button look="primary" disabled={busy || blocked || expired} onClick={onApply}>
            Apply
          </Button>
        )}
        <Button onClick={onDiscard}>Discard</Button>
        <span className="text-ink-faint text-xs">
          {!mayApply && "Your role may plan, not apply. "}
          {expired
            ? "This plan has expired; preview again."
            : nowMs !== null && `Valid for ${formatDuration(Date.parse(plan.expiresAt) - nowMs)}.`}
        </span>
      </div>
      <CommandLine command={`npx redoubt degree apply ${plan.component} --count ${plan.to.wanted}`} />
    </section>
  );
}

function Comparison({ plan }: { plan: DegreePlan }) {
  const rows = [
    ["Servers", plan.from.wanted, plan.to.wanted],
    ["Quorum", plan.from.quorum, plan.to.quorum],
    ["Faults tolerated", plan.from.faultsToleratedByDesign, plan.to.faultsToleratedByDesign],
  ] as const;
  return (
    <dl className="flex flex-wrap gap-x-8 gap-y-2">
      {rows.map(([title, before, after]) => (
        <div key={title}>
          <dt className="text-ink-faint text-xs">{title}</dt>
          <dd className="font-medium text-base">
            {before} <span aria-hidden>→</span>
            <span className="sr-only">becomes</span> {after}
          </dd>
        </div>
      ))}
      <div>
        <dt className="text-ink-faint text-xs">Data to copy</dt>
        <dd className="font-medium text-base">{formatBytes(plan.bytesToCopy)}</dd>
      </div>
      <div>
        <dt className="text-ink-faint text-xs">Estimated time</dt>
        <dd className="font-medium text-base">{formatDuration(plan.estimatedMs)}</dd>
      </div>
      {/* A manager of an earlier release reports no disks. */}
      {plan.disks?.map(({ nodes, neededBytes, freeBytes }) => (
        <div key={nodes.join()}>
          <dt className="text-ink-faint text-xs">Disk needed on {nodes.join(", ")}</dt>
          <dd className="font-medium text-base">
            {formatBytes(neededBytes)}
            {freeBytes !== null && ` of ${formatBytes(freeBytes)} free`}
          </dd>
        </div>
      ))}
    </dl>
  );
}

interface VerdictProps {
  name: string;
  verdict: DegreePlan["availability"];
  otherwise?: "bad" | "warn";
}

function Verdict({ name, verdict, otherwise = "bad" }: VerdictProps) {
  return (
    <Status tone={verdict.ok ? "good" : otherwise} wrap>
      <span className="text-ink">
        <span className="font-medium">{name}:</span> {verdict.sentence}
      </span>
    </Status>
  );
}

function Steps({ plan }: { plan: DegreePlan }) {
  if (plan.steps.length === 0) return null;
  return (
    <Table label="Steps" stacks>
      <Head titles={["Step", "Node", "Details", { figures: "Up after" }, { figures: "Faults tolerated after" }]} />
      <tbody>
        {plan.steps.map((step) => (
          <Row key={`${step.action} ${step.server}`}>
            <RowHeader>
              {step.action} {step.server}
            </RowHeader>
            <Cell data-label="on">{step.node}</Cell>
            <Cell className="text-ink-soft">{step.why}</Cell>
            <Cell data-label="Up after" numeric>
              {step.liveAfter}
            </Cell>
            <Cell data-label="Faults tolerated after" numeric>
              {step.faultsToleratedAfter}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
