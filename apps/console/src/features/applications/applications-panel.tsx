"use client";
import { useQuery } from "@tanstack/react-query";
import { useQueryState } from "nuqs";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ApplicationsStatus } from "@/live/types";
import { inert } from "@/text/inert";
import { CommandLine } from "@/ui/hash";
import { PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { CheckOffer } from "../history/check-offer";
import { LongActions } from "../shell/long-actions";
import { Breakers } from "./breakers";
import { Bundles } from "./bundles";
import { IndexBuild } from "./index-build";
import { ObjectsTable } from "./objects-table";
import { OperationsTable } from "./operations-table";
import { Rollback } from "./rollback";
import { SecondChecks } from "./second-checks";
import { VersionsTable } from "./versions-table";

export function ApplicationsPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.applications.status.queryOptions(), refetchInterval: beatMs });
  return (
    <>
      <PageHeader
        title="Applications"
        sentence="The deployed versions of the application, the acceptance tests of each operation, and rollback."
        actions={
          data !== undefined && (
            <>
              <span className="text-ink-faint text-xs">
                <AsOf iso={data.asOf} />
              </span>
              <Rollback status={data} />
            </>
          )
        }
      />
      <LongActions kind="deployment" />
      <CheckOffer />
      {data === undefined ? <Unavailable error={error} what="the application" /> : <Versions status={data} />}
    </>
  );
}

function Versions({ status }: { status: ApplicationsStatus }) {
  const [chosen, setChosen] = useQueryState("version");
  const shown =
    status.versions.find(({ hash }) => hash === (chosen ?? status.current)) ??
    status.versions.find(({ hash }) => hash === status.current);
  return (
    <div className="flex flex-col gap-6">
      <Breakers breakers={status.breakers.filter(({ state }) => state === "open")} versions={status.versions} />
      <IndexBuild status={status} />
      <Section id="versions" title="Versions" aside="newest first">
        <VersionsTable
          versions={status.versions}
          current={status.current}
          selected={shown?.hash ?? ""}
          onSelect={setChosen}
        />
      </Section>
      {shown !== undefined && (
        <>
          <SecondChecks version={shown} />
          <Section
            id="operations"
            title={`Operations of version ${shown.version}`}
            aside={`${inert(shown.title)}, with their acceptance tests`}
          >
            <OperationsTable
              operations={shown.operations}
              breakers={status.breakers.filter(({ applicationVersion }) => applicationVersion === shown.hash)}
            />
          </Section>
          <Section id="objects" title={`Objects of version ${shown.version}`}>
            <ObjectsTable objects={shown.objects} />
          </Section>
        </>
      )}
      <Section id="bundles" title="Bundles ready to deploy">
        <Bundles
          candidate={status.candidate}
          bundles={status.bundles.filter(({ hash }) => status.versions.every((version) => version.hash !== hash))}
        />
      </Section>
      <div className="max-w-xl">
        <CommandLine command="npx redoubt app versions" />
      </div>
    </div>
  );
}
