"use client";
/** The Rules page. Its address selects the rules and signatures, one rule (`?rule=NAME`) or the editor (`?edit`). */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import Link from "next/link";
import { useQueryState } from "nuqs";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button, buttonClasses } from "@/ui/button";
import { DialogButton } from "@/ui/forms/dialog-host";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Empty, PageHeader } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { TwoPersonRule } from "../quarantine/two-person-rule";
import { usePermission } from "../shell/use-permission";
import { SignaturesPanel } from "../signatures/signatures-panel";
import { ImportDialog } from "./import-dialog";
import { RuleDetail } from "./rule-detail";
import { RuleEditor } from "./rule-editor";
import { RuleHistory } from "./rule-history";
import { Expression, type Rule, RuleMode, ruleHref } from "./rule-parts";

export function RulesPanel() {
  const mayManage = usePermission("rule.manage");
  const { data, error } = useQuery({ ...useTRPC().rules.list.queryOptions(), refetchInterval: beatMs });
  const [name] = useQueryState("rule");
  const [edit] = useQueryState("edit");
  const rule = data?.rules.find((each) => each.name === name);
  if (mayManage && edit !== null && (name === null || rule)) return <RuleEditor key={name} rule={rule} />;
  const notices = data && (
    <>
      {error !== null && (
        <Banner tone="bad" title={`${problemOf(error).sentence} This page may be out of date.`} className="mb-4" />
      )}
      {!data.isRegulatorReachable && (
        <Banner
          tone="warn"
          title="The traffic regulator does not answer, so recent hits are missing."
          className="mb-4"
        />
      )}
    </>
  );
  if (data && name !== null) return <RuleDetail key={name} name={name} rule={rule} notices={notices} />;
  return (
    <>
      <PageHeader
        title="Rules"
        sentence="Your own conditions on requests. A match is rejected, held for review, run in the suspect lane or only counted."
        actions={<ListActions mayManage={mayManage} />}
      />
      {notices}
      {data === undefined ? (
        <Unavailable error={error} what="the rules" />
      ) : data.rules.length === 0 ? (
        <Empty title="No rules">A rule can stop an attack until the application is corrected.</Empty>
      ) : (
        <RulesTable rules={data.rules} />
      )}
      <SignaturesPanel />
      <div className="mt-8">
        <TwoPersonRule />
      </div>
      <RuleHistory />
      <div className="mt-6 grid max-w-3xl gap-2 sm:grid-cols-2">
        <CommandLine command="npx redoubt rule list" />
        <CommandLine command="npx redoubt signature list" />
      </div>
    </>
  );
}

function ListActions({ mayManage }: { mayManage: boolean }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();

  const download = useMutation({
    async mutationFn() {
      const file = await queryClient.fetchQuery({ ...trpc.rules.export.queryOptions(), staleTime: 0 });
      const link = document.createElement("a");
      link.href = URL.createObjectURL(new Blob([`${JSON.stringify(file, null, 2)}\n`], { type: "application/json" }));
      link.download = "rules.json";
      link.click();
      URL.revokeObjectURL(link.href);
    },
  });
  return (
    <>
      {download.error && <Banner tone="bad" title={problemOf(download.error).sentence} urgent />}
      <Button onClick={() => download.mutate()}>Export</Button>
      {mayManage && (
        <>
          <DialogButton dialog={(close) => <ImportDialog onClose={close} />}>Import…</DialogButton>
          <Link href="/rules?edit" className={buttonClasses("primary", "md")}>
            New rule
          </Link>
        </>
      )}
    </>
  );
}

function RulesTable({ rules }: { rules: readonly Rule[] }) {
  return (
    <Table label="Rules" stacks>
      <Head titles={["Rule", "Mode", "Condition and action", { figures: "Hits" }, "Last hit", "Origin", "Expires"]} />
      <tbody>
        {rules.map((rule) => (
          <Row key={rule.name}>
            <RowHeader className="min-w-36 [overflow-wrap:anywhere]">
              <NameLink href={ruleHref(rule.name)}>{rule.name}</NameLink>
            </RowHeader>
            <Cell>
              <RuleMode rule={rule} />
            </Cell>
            <Cell>
              <div className="line-clamp-3">
                <Expression text={rule.expression} />
              </div>
              <p className="text-ink-soft text-xs">{rule.summary}</p>
            </Cell>
            <Cell numeric data-label="Hits">
              {rule.hits}
              {rule.errors > 0 && <p className="whitespace-nowrap text-warn text-xs">{rule.errors} failed</p>}
            </Cell>
            <Cell data-label="Last hit">{rule.lastHitAt === null ? "never" : <Ago iso={rule.lastHitAt} />}</Cell>
            <Cell data-label="Origin">
              {inert(rule.createdBy)}
              <p className="text-ink-soft text-xs">{rule.origin}</p>
            </Cell>
            <Cell data-label="Expires">{rule.expiresAt === null ? "never" : <Time iso={rule.expiresAt} />}</Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
