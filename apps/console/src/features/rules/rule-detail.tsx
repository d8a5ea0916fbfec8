"use client";
/** One rule: its definition, hits, backtest and history, and the buttons that change its mode. */
import { useMutation } from "@tanstack/react-query";
import Link from "next/link";
import type { ReactNode } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button, buttonClasses } from "@/ui/button";
import { type Fact, Facts } from "@/ui/facts";
import { useDialog } from "@/ui/forms/dialog-host";
import { CommandLine, Hash } from "@/ui/hash";
import { NameLink, ParentLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { BacktestResult } from "../backtest/backtest-result";
import { usePermission } from "../shell/use-permission";
import { RuleHistory } from "./rule-history";
import { type RuleOrder, RuleOrderDialog } from "./rule-order-dialog";
import { Expression, type Rule, RuleMode, ruleHref } from "./rule-parts";

/** @param rule undefined if there is none with this name; it may still have a history */
export function RuleDetail({ name, rule, notices }: { name: string; rule: Rule | undefined; notices: ReactNode }) {
  const mayManage = usePermission("rule.manage");
  return (
    <>
      <PageHeader
        above={<ParentLink href="/rules">Rules</ParentLink>}
        title={<span className="break-all">{inert(name)}</span>}
        sentence={rule?.description ? inert(rule.description) : undefined}
        actions={mayManage && rule && <Actions rule={rule} />}
      />
      {notices}
      {rule === undefined ? (
        <Empty title="This rule does not exist, or has been removed" />
      ) : (
        <div className="flex flex-col gap-6">
          {rule.problem !== null && <Banner tone="bad" title={inert(rule.problem)} />}
          <div className="rounded-md border border-line bg-sunken px-3 py-2">
            <Expression text={rule.expression} />
          </div>
          <Facts wide facts={factsOf(rule)} />
          <BacktestSection key={JSON.stringify([rule.expression, rule.rate])} rule={rule} />
          {rule.recentHits.length > 0 && <RecentHits hits={rule.recentHits} />}
        </div>
      )}
      <RuleHistory name={name} />
      {rule && (
        <div className="mt-6 max-w-md">
          <CommandLine command={`npx redoubt rule show ${rule.name}`} />
        </div>
      )}
    </>
  );
}

const factsOf = (rule: Rule): Fact[] => [
  ["Action", rule.summary],
  ["Mode", <RuleMode key="mode" rule={rule} />],
  [
    "Hits",
    <span key="hits">
      {rule.hits}
      {rule.lastHitAt !== null && (
        <>
          , last <Ago iso={rule.lastHitAt} />
        </>
      )}
    </span>,
  ],
  ["Failed evaluations", `${rule.errors}${rule.lastError === null ? "" : `, last at ${inert(rule.lastError)}`}`],
  [
    "Origin",
    <span key="origin">
      {inert(rule.createdBy)} ({rule.origin}), <Time iso={rule.createdAt} />
    </span>,
  ],
  ["Expires", rule.expiresAt === null ? "never" : <Time key="expires" iso={rule.expiresAt} />],
];

function Actions({ rule }: { rule: Rule }) {
  const open = useDialog();
  const ask = (order: RuleOrder) => open((close) => <RuleOrderDialog rule={rule} order={order} onClose={close} />);
  const { name, mode, action, backtest, isExpired } = rule;
  return (
    <>
      <Button look="danger" onClick={() => ask("remove")}>
        Remove…
      </Button>
      <Link href={`${ruleHref(name)}&edit`} className={buttonClasses("secondary", "md")}>
        Edit
      </Link>
      {mode !== "off" && <Button onClick={() => ask("off")}>Switch off…</Button>}
      {mode !== "shadow" && <Button onClick={() => ask("shadow")}>Only count…</Button>}
      {mode !== "enforce" && (
        <Button
          look="primary"
          disabledReason={
            isExpired ? "The rule has expired." : backtest === null && action !== "count" && "Run a backtest first."
          }
          onClick={() => ask("enforce")}
        >
          Enforce…
        </Button>
      )}
    </>
  );
}

function BacktestSection({ rule: { name, expression, rate, backtest } }: { rule: Rule }) {
  const mayBacktest = usePermission("backtest.run");
  const start = useMutation(useTRPC().rules.backtest.mutationOptions());
  const button = mayBacktest && (
    <Button size="sm" disabled={start.isPending} onClick={() => start.mutate({ name, expression, rate })}>
      Run backtest
    </Button>
  );
  return (
    <Section title="Backtest" id="backtest" aside={button}>
      {start.error && <Banner tone="bad" title={problemOf(start.error).sentence} urgent className="mb-2" />}
      {start.data ? (
        <BacktestResult backtestId={start.data.backtestId} />
      ) : backtest === null ? (
        <p className="text-ink-soft">
          Not tested yet. A backtest shows which earlier requests this rule would have matched, and is needed before you
          enforce it.
        </p>
      ) : (
        <p className="text-ink-soft">
          Tested <Ago iso={backtest.at} />: it matched {backtest.verified.matched} of {backtest.verified.scanned}{" "}
          verified and {backtest.quarantined.matched} of {backtest.quarantined.scanned} quarantined requests.
        </p>
      )}
    </Section>
  );
}

const outcomeTitles = {
  reject: "Rejected",
  hold: "Held for review",
  suspect: "Suspect lane",
  count: "Counted",
} as const;

function RecentHits({ hits }: { hits: Rule["recentHits"] }) {
  return (
    <Section title="Recent hits" id="hits">
      <Table label="Recent hits">
        <Head titles={["Request", "Time", "Operation", "Client", "Address", "Outcome"]} />
        <tbody>
          {hits.map(({ requestId, at, operation, client, address, outcome }) => (
            <Row key={`${requestId} ${at}`}>
              <RowHeader>
                {outcome === "reject" ? (
                  <Hash value={requestId} />
                ) : (
                  <NameLink href={`/${outcome === "hold" ? "quarantine" : "requests"}/${requestId}`}>
                    <Hash value={requestId} />
                  </NameLink>
                )}
              </RowHeader>
              <Cell>
                <Time iso={at} />
              </Cell>
              <Cell>{inert(operation)}</Cell>
              <Cell>{inert(client)}</Cell>
              <Cell>{inert(address)}</Cell>
              <Cell>{outcomeTitles[outcome]}</Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}
