"use client";
import { useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount } from "@/text/format";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { AllowedTable } from "./allowed-table";
import { BlocksTable } from "./blocks-table";
import { FilterBar } from "./filter-bar";
import { type BlockFilters, blockFilters, matches } from "./filters";
import { OrderDialog } from "./order-dialog";
import { SanctionPolicy } from "./policy";

export function BlocksPanel() {
  const trpc = useTRPC();
  const [filters] = useQueryStates(blockFilters);
  // Polled, because no event reports an expiry or a change of the allow list.
  const { data, error } = useQuery({ ...trpc.blocks.show.queryOptions(), refetchInterval: beatMs });
  const mayBlock = usePermission("host.block");
  const mayAllow = usePermission("host.allow");
  return (
    <>
      <PageHeader
        title="Blocks"
        sentence="Blocked clients, addresses and networks. A client and its address are blocked and unblocked separately."
        actions={
          <>
            {mayAllow && (
              <DialogButton action="allow" dialog={(close) => <OrderDialog verb="allow" onClose={close} />}>
                Allow…
              </DialogButton>
            )}
            {mayBlock && (
              <DialogButton action="block" dialog={(close) => <OrderDialog verb="block" onClose={close} />}>
                Block…
              </DialogButton>
            )}
          </>
        }
      />
      <FilterBar />
      {data === undefined ? <Unavailable error={error} what="the blocks" /> : <Lists data={data} filters={filters} />}
      <div className="mt-8">
        <SanctionPolicy />
      </div>
    </>
  );
}

const rowsMax = 200;

function Lists({ data, filters }: { data: Answers["blocks"]["show"]; filters: BlockFilters }) {
  const blocks = data.blocks.filter((block) => matches(filters, block, block.causes));
  const allowed = data.allowed.filter((entry) => matches(filters, entry, [{ requestId: null, reason: entry.reason }]));
  const shown = blocks.slice(0, rowsMax);
  const count =
    shown.length < data.blocks.length
      ? `${formatCount(shown.length)} of ${formatCount(data.blocks.length)} shown`
      : undefined;
  return (
    <div className="flex flex-col gap-8">
      <Section id="blocked" title="Blocked" aside={count}>
        {blocks.length > 0 ? (
          <BlocksTable blocks={shown} />
        ) : data.blocks.length > 0 ? (
          <Empty title="No block matches these filters" />
        ) : (
          <Empty title="Nobody is blocked">
            A client is blocked automatically when its own input is proved to be an attack.
          </Empty>
        )}
      </Section>
      <Section id="allowed" title="Allow list" aside="overrides every block; requests are still tested">
        {allowed.length > 0 ? (
          <AllowedTable allowed={allowed} />
        ) : data.allowed.length > 0 ? (
          <Empty title="No entry matches these filters" />
        ) : (
          <Empty title="The allow list is empty">
            For clients and networks that must never be blocked, such as your own monitoring.
          </Empty>
        )}
      </Section>
    </div>
  );
}
