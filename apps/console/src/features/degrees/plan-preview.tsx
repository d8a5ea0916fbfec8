"use client";
import { groupTitles } from "@/features/overview/tolerance";
import { problemOf } from "@/live/problem";
import type { DegreePlan } from "@/live/types";
import { formatBytes, formatDuration } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { usePermission } from "../shell/use-permission";
import type { Planning } from "./use-planning";

export function PlanPreview({ plan, planning }: { plan: DegreePlan; planning: Planning }) {
  const mayApply = usePermission("degree.apply");
  const { component, to, warnings, blockers } = plan;
  return (
    <section
      aria-label={`Plan for ${groupTitles[component]}`}
      onKeyDown={({ key }) => key === "Escape" && !planning.isApplying && planning.close()}
      className="mt-2 flex flex-col gap-2.5 rounded-lg border border-accent bg-surface px-4 py-3 shadow-lg lg:max-h-[60dvh] lg:overflow-y-auto"
    >
      <div className="flex flex-wrap items-center gap-x-3 gap-y-2">
        <h3 className="font-semibold">Plan for {groupTitles[component].toLowerCase()}</h3>
        <p role="status" className="mr-auto text-ink-faint text-xs">
          Nothing has changed yet.
          {!mayApply && " Your role may plan, not apply."}
        </p>
        {(planning.error || blockers.length > 0) && (
          <Button onClick={() => planning.choose(component, to.wanted)}>Plan again</Button>
        )}
        {mayApply && (
          <Button
            look="primary"
            disabledReason={planning.isBusy ? "Waiting for the manager…" : blockers[0]?.sentence}
            onClick={() => planning.apply(plan)}
          >
            Apply
          </Button>
        )}
        <Button disabled={planning.isApplying} onClick={planning.close}>
          Discard
        </Button>
      </div>
      {planning.error && <Banner tone="bad" title={problemOf(planning.error).sentence} urgent />}
      {planning.isRevised && (
        <Banner tone="warn" title="The cluster has changed meanwhile. Check the new plan, and apply it again." urgent />
      )}
      {blockers.map((blocker) => (
        <Banner key={blocker.sentence} tone="bad" title={blocker.sentence}>
          {blocker.remedy}
        </Banner>
      ))}
      <Comparison plan={plan} />
      <div className="flex flex-col text-xs [&_svg]:mt-px">
        {warnings.map((warning) => (
          <Status key={warning} tone="warn" wrap>
            {warning}
          </Status>
        ))}
        <Verdict name="Availability" verdict={plan.availability} />
        <Verdict name="Durability" verdict={plan.durability} />
        {plan.domains && <Verdict name="Failure domains" verdict={plan.domains} otherwise="warn" />}
      </div>
      <details>
        <summary className="text-ink-soft text-xs">Steps and command</summary>
        <div className="mt-2 flex flex-col gap-2">
          <Steps plan={plan} />
          <CommandLine command={`npx redoubt degree apply ${component} --count ${to.wanted}`} />
        </div>
      </details>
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
      {plan.disks.map(({ nodes, neededBytes, freeBytes }) => (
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
