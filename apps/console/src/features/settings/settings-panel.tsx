"use client";
/** The cluster settings, and the servers that do not use them yet. */
import { settingText } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { useDialog } from "@/ui/forms/dialog-host";
import { PageHeader } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { type Setting, SettingDialog } from "./setting-dialog";

export function SettingsPanel() {
  const { data, error } = useQuery({ ...useTRPC().config.show.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("config.manage");
  const open = useDialog();
  const edit = (edited: Setting) =>
    open((close) => (
      <SettingDialog
        settings={data?.settings.filter(({ name }) => name === edited.name || name === edited.partner) ?? []}
        onClose={close}
      />
    ));
  return (
    <>
      <PageHeader
        title="Settings"
        sentence="These settings apply to the whole cluster, and can change while it runs."
      />
      {data === undefined ? (
        <Unavailable error={error} what="the settings" />
      ) : (
        <div className="flex flex-col gap-4">
          <Pending pending={data.pending} />
          <Table label="Settings" stacks>
            <Head titles={["Setting", "Value", "Last change", mayChange && { unseen: "Change" }]} />
            <tbody>
              {data.settings.map((setting) => (
                <SettingRow key={setting.name} setting={setting} onChange={mayChange ? edit : undefined} />
              ))}
            </tbody>
          </Table>
        </div>
      )}
    </>
  );
}

function Pending({ pending }: { pending: Answers["config"]["show"]["pending"] }) {
  if (pending.length === 0) return null;
  const isBlocked = pending.some(({ state }) => state === "blocked");
  return (
    <Banner tone={isBlocked ? "bad" : "warn"} title="Not every server uses these values yet">
      <ul>
        {pending.map(({ server, detail }) => (
          <li key={server} className="break-words">
            {server}: {inert(detail)}
          </li>
        ))}
      </ul>
    </Banner>
  );
}

function SettingRow({ setting, onChange }: { setting: Setting; onChange: ((setting: Setting) => void) | undefined }) {
  const { name, description, values, changedBy, changedAt, fixedBecause } = setting;
  return (
    <Row>
      <RowHeader className="max-w-md">
        <span className="font-mono">{name}</span>
        <span className="block font-normal text-ink-soft text-xs">{description}</span>
      </RowHeader>
      <Cell data-label="Value">
        {values.length === 0 ? (
          <span className="text-ink-soft">Default: {setting.default}</span>
        ) : (
          <span className="whitespace-pre-line break-all font-mono">
            {values.map((value) => inert(settingText(name, value))).join("\n")}
          </span>
        )}
      </Cell>
      <Cell data-label="Last change">
        {changedBy === null || changedAt === null ? (
          "–"
        ) : (
          <span>
            <Time iso={changedAt} /> by {inert(changedBy)}
          </span>
        )}
      </Cell>
      {onChange && (
        <Cell className="text-right">
          {fixedBecause === null ? (
            <Button size="sm" aria-label={`Change ${name}`} onClick={() => onChange(setting)}>
              Change…
            </Button>
          ) : (
            <span className="block text-ink-soft text-xs first-letter:uppercase">{fixedBecause}</span>
          )}
        </Cell>
      )}
    </Row>
  );
}
