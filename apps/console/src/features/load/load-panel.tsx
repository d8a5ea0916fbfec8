"use client";
/** Who uses the cluster, who is held back, and the weights and rate limits that apply. */
import {
  type CallerClass,
  CLASS_TITLES,
  describeLoadPolicy,
  isSystemPrincipal,
  LOAD_WINDOW_SECONDS,
  type LoadFigures,
  type LoadPolicy,
  type LoadScope,
} from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount, formatDuration, formatPercent, formatRate } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { DialogButton, useDialog } from "@/ui/forms/dialog-host";
import { NameLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { PolicyDialog, RemovePolicyDialog } from "./policy-dialogs";

const lists = [
  { scope: "caller", key: "callers", title: "Heaviest callers", column: "Caller" },
  { scope: "operation", key: "operations", title: "Heaviest operations", column: "Operation" },
  { scope: "class", key: "classes", title: "Classes", column: "Class" },
] as const;
const columns = ["Share of load", "Requests/s", "Cost each", "Waiting", "Refused/s"] as const;

type Edit = ((policy: LoadPolicy) => void) | undefined;

export function LoadPanel() {
  const { data, error } = useQuery({ ...useTRPC().load.show.queryOptions(), refetchInterval: beatMs });
  const mayManage = usePermission("load.manage");
  const open = useDialog();
  const settingOf = (row: LoadPolicy) =>
    data?.policies.find(({ scope, name }) => scope === row.scope && name === row.name) ?? row;
  const edit: Edit = mayManage
    ? (row) => open((close) => <PolicyDialog policy={settingOf(row)} onClose={close} />)
    : undefined;
  const { usage, passwords } = data ?? {};
  const total = usage?.classes.reduce((sum, { costPerSecond }) => sum + costPerSecond, 0) ?? 0;
  return (
    <>
      <PageHeader
        title="Load"
        sentence={`Who has used the cluster in the last minute, with their rates over the last ${LOAD_WINDOW_SECONDS} seconds. Heavy callers wait so that the others need not, and are never blocked for it.`}
        actions={
          edit && (
            <DialogButton
              look="primary"
              action="limit"
              dialog={(close) => <PolicyDialog policy={{ scope: "caller", name: "" }} onClose={close} />}
            >
              Set weight or limit…
            </DialogButton>
          )
        }
      />
      {data === undefined ? (
        <Unavailable error={error} what="the load" />
      ) : (
        <div className="flex flex-col gap-6">
          {passwords && passwords.heldBackSeconds > 0 && passwords.waiting > 0 && (
            <Status tone="warn" wrap>
              {formatCount(passwords.waiting)} password checks are waiting, the most from{" "}
              {inert(passwords.addresses.join(", "))}
            </Status>
          )}
          {data.policies.length > 0 && <Policies policies={data.policies} edit={edit} />}
          {usage ? (
            lists.map((list) => <Usage key={list.key} list={list} rows={usage[list.key]} total={total} edit={edit} />)
          ) : (
            <Empty title="No traffic regulator is reporting its load" />
          )}
        </div>
      )}
    </>
  );
}

function Name({ scope, name }: { scope: LoadScope; name: string }) {
  if (scope === "class") return CLASS_TITLES[name as CallerClass];
  if (scope === "operation" || isSystemPrincipal(name)) return inert(name);
  return <NameLink href={`/clients/${encodeURIComponent(name)}`}>{inert(name)}</NameLink>;
}

function Usage({
  list: { scope, key, title, column },
  rows,
  total,
  edit,
}: {
  list: (typeof lists)[number];
  rows: readonly LoadFigures[];
  total: number;
  edit: Edit;
}) {
  return (
    <Section id={key} title={title}>
      {rows.length === 0 ? (
        <Empty title="No recent requests" />
      ) : (
        <Table label={title} stacks>
          <Head titles={[column, ...columns.map((figures) => ({ figures })), { unseen: "Actions" }]} />
          <tbody>
            {rows.map(({ name, costPerSecond, requestsPerSecond, refusedPerSecond, waiting, heldBackSeconds }) => {
              const cells: Record<(typeof columns)[number], string> = {
                "Share of load": total > 0 ? formatPercent((100 * costPerSecond) / total) : "–",
                "Requests/s": formatRate(requestsPerSecond),
                "Cost each": requestsPerSecond > 0 ? formatRate(costPerSecond / requestsPerSecond) : "–",
                Waiting: formatCount(waiting),
                "Refused/s": formatRate(refusedPerSecond),
              };
              return (
                <Row key={name}>
                  <RowHeader className="break-all md:w-2/5">
                    <Name scope={scope} name={name} />
                    {heldBackSeconds > 0 && (
                      <Status tone="warn" className="ml-3 font-normal">
                        held back for {formatDuration(1_000 * heldBackSeconds)}
                      </Status>
                    )}
                  </RowHeader>
                  {columns.map((each) => (
                    <Cell key={each} numeric data-label={each}>
                      {cells[each]}
                    </Cell>
                  ))}
                  <Cell className="text-right">
                    {edit && (
                      <Button size="sm" aria-label={`Adjust ${scope} ${name}`} onClick={() => edit({ scope, name })}>
                        Adjust…
                      </Button>
                    )}
                  </Cell>
                </Row>
              );
            })}
          </tbody>
        </Table>
      )}
    </Section>
  );
}

function Policies({ policies, edit }: { policies: readonly LoadPolicy[]; edit: Edit }) {
  return (
    <Section id="policies" title="Weights and rate limits">
      <Table label="Weights and rate limits" stacks>
        <Head titles={["Name", "Applies to", "Setting", { unseen: "Actions" }]} />
        <tbody>
          {policies.map((policy) => (
            <Row key={`${policy.scope} ${policy.name}`}>
              <RowHeader className="break-all">
                <Name scope={policy.scope} name={policy.name} />
              </RowHeader>
              <Cell data-label="Applies to">{policy.scope}</Cell>
              <Cell data-label="Setting">{describeLoadPolicy(policy)}</Cell>
              <Cell>
                {edit && (
                  <span className="flex justify-end gap-2">
                    <Button size="sm" aria-label={`Change ${policy.name}`} onClick={() => edit(policy)}>
                      Change…
                    </Button>
                    <DialogButton
                      size="sm"
                      aria-label={`Remove ${policy.name}`}
                      dialog={(close) => <RemovePolicyDialog policy={policy} onClose={close} />}
                    >
                      Remove…
                    </DialogButton>
                  </span>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}
