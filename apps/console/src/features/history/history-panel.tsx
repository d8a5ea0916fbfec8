"use client";
/** The steps of a recovery: find changes by a search or a check, plan their removal, apply the plan, and undo it. */
import { useQuery } from "@tanstack/react-query";
import { parseAsInteger, useQueryState } from "nuqs";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { CheckField } from "@/ui/field";
import { AccentLink, ParentLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { CheckSection } from "./check-section";
import { useDropConflicts } from "./plan-button";
import { RepairPanel, RepairState } from "./repair-panel";
import { SearchSection } from "./search-section";

export function HistoryPanel() {
  const [repair] = useQueryState("repair", parseAsInteger.withDefault(0));
  const [dropConflicts, setDropConflicts] = useDropConflicts();
  const mayPlan = usePermission("repair.plan");
  if (Number.isSafeInteger(repair) && repair > 0) return <RepairPanel key={repair} id={repair} />;
  return (
    <>
      <PageHeader
        title="History"
        above={<ParentLink href="/state">State</ParentLink>}
        sentence="Find changes that should not have been accepted, and remove them while keeping the honest work since."
      />
      <div className="flex flex-col gap-8">
        <Section id="search" title="1. Search the changes" aside="by who made them, what they wrote, or when">
          <SearchSection />
        </Section>
        <Section id="check" title="2. Check them with a stricter test" aside="changes nothing">
          <CheckSection />
        </Section>
        <Section id="repairs" title="3. Review and apply a repair" aside="a repair can be undone">
          <div className="flex flex-col gap-3">
            <Repairs />
            {mayPlan && (
              <CheckField
                label="Drop conflicts in new plans"
                hint="Also removes later requests that fail when they are executed again. Otherwise such a plan cannot be applied."
                checked={dropConflicts}
                onChange={({ target }) => setDropConflicts(target.checked)}
              />
            )}
          </div>
        </Section>
      </div>
    </>
  );
}

function Repairs() {
  const { data, error } = useQuery({ ...useTRPC().repairs.list.queryOptions(), refetchInterval: beatMs });
  if (data === undefined) return <Unavailable error={error} what="the repairs" />;
  if (data.length === 0) return <Empty title="No repairs">Plan one from a search or from a check.</Empty>;
  return (
    <Table label="Repairs" stacks>
      <Head titles={["Repair", "State", "Selection", "Planned", { figures: "Removed" }, { figures: "Objects" }]} />
      <tbody>
        {data.map(({ id, state, selection, plannedAt, plannedBy, counts }) => (
          <Row key={id}>
            <RowHeader className="whitespace-nowrap">
              <AccentLink href={`/history?repair=${id}`}>Repair {id}</AccentLink>
            </RowHeader>
            <Cell data-label="State">
              <RepairState state={state} />
            </Cell>
            <Cell data-label="Selection" className="[overflow-wrap:anywhere]">
              {inert(selection)}
            </Cell>
            <Cell data-label="Planned">
              <Time iso={plannedAt} /> by {inert(plannedBy)}
            </Cell>
            <Cell data-label="Removed" numeric>
              {formatCount(counts.removed)}
            </Cell>
            <Cell data-label="Objects" numeric>
              {formatCount(counts.objects)}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
