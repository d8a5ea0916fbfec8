"use client";
/** The deployment that is changing indexes, or why the last one was not activated. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { ApplicationsStatus } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Section } from "@/ui/page";
import { ProgressBar } from "@/ui/progress";
import { Cell, Head, Row, Table } from "@/ui/table";
import { usePermission } from "../shell/use-permission";

type Build = NonNullable<ApplicationsStatus["build"]>;

export function IndexBuild({ status: { build, versions } }: { status: ApplicationsStatus }) {
  if (build === undefined || build.state === "done") return null;
  const isSuperseded = versions.some(({ deployedAt }) => deployedAt > build.startedAt);
  if (build.state !== "building" && isSuperseded) return null;
  const changes = [...build.builds.map((each) => `build ${each}`), ...build.drops.map((each) => `drop ${each}`)];
  return (
    <Section id="index-build" title={`Indexes of version ${build.version}`} aside={inert(changes.join(", "))}>
      <div className="flex flex-col gap-3">
        {build.state === "building" ? <Progress build={build} /> : <Outcome build={build} />}
      </div>
    </Section>
  );
}

function Progress({ build: { version, done, total, detail } }: { build: Build }) {
  const trpc = useTRPC();
  const queries = useQueryClient();
  const mayCancel = usePermission("application.rollback");
  const onSettled = () => queries.invalidateQueries({ queryKey: trpc.applications.status.queryKey() });
  const cancel = useMutation(trpc.applications.cancelBuild.mutationOptions({ onSettled }));
  return (
    <>
      {total !== null && <ProgressBar label={`Indexes of version ${version}`} done={done} total={total} />}
      <div className="flex flex-wrap items-center justify-between gap-2 text-sm">
        <span>
          Version {version} becomes active when its indexes are complete: {inert(detail)}.
        </span>
        {mayCancel && (
          <ConfirmButton
            size="sm"
            disabled={cancel.isPending}
            question={`Cancel the deployment of version ${version}?`}
            consequence="The indexes built so far are discarded, and the active version keeps serving."
            action="Discard the build"
            onConfirm={() => cancel.mutate({ reason: "cancelled in the console" })}
          >
            {cancel.isPending ? "Cancelling…" : "Cancel the deployment"}
          </ConfirmButton>
        )}
      </div>
      {cancel.error !== null && <Banner tone="bad" title={problemOf(cancel.error).sentence} urgent />}
    </>
  );
}

function Outcome({ build: { version, state, detail, duplicates } }: { build: Build }) {
  return (
    <>
      <Banner
        tone={state === "failed" ? "bad" : "warn"}
        title={`Version ${version} was not activated: ${inert(detail)}`}
      />
      {duplicates.length > 0 && (
        <Table label="Duplicates">
          <Head titles={["Object", "Conflicts with", "Unique fields or invariant"]} />
          <tbody>
            {duplicates.map(({ fields, invariant, objects: [holder, object] }) => (
              <Row key={object}>
                <Cell className="break-all font-mono">{inert(object)}</Cell>
                <Cell className="break-all font-mono">{holder === object ? "–" : inert(holder)}</Cell>
                <Cell>{inert(invariant ?? fields.join(", "))}</Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </>
  );
}
