"use client";
/** Lets a reviewer run the request without any effect, on the current version of the application or on another. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CheckField, SelectField } from "@/ui/field";
import { Form } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { ReplayResult } from "./replay-result";
import type { ReviewReason } from "./review-reason";

export function Replay({ requestId, reason }: { requestId: string; reason: ReviewReason }) {
  const mayReplay = usePermission("quarantine.replay");
  if (!mayReplay) return <p className="text-ink-soft">Reviewers, approvers and administrators can replay it.</p>;
  return <ReplayForm requestId={requestId} reason={reason} />;
}

function ReplayForm({ requestId, reason }: { requestId: string; reason: ReviewReason }) {
  const trpc = useTRPC();
  const queries = useQueryClient();
  const mayReadMasked = usePermission("payload.read");
  const form = useForm({ version: "", unmask: false });
  const { version: chosen, unmask } = form.values;
  const versions = useQuery({ ...trpc.quarantine.replayVersions.queryOptions(), refetchInterval: beatMs });
  // The verdict is added to the request's notes.
  const onSuccess = () => void queries.invalidateQueries({ queryKey: trpc.quarantine.item.queryKey({ requestId }) });
  const replay = useMutation(trpc.quarantine.replay.mutationOptions({ onSuccess }));
  if (versions.data === undefined) return <Unavailable error={versions.error} what="the application's versions" />;
  const version = (versions.data.find(({ hash }) => hash === chosen) ?? versions.data[0])?.hash ?? "";
  const options = versions.data.map(({ hash, role, version: number }) => ({
    value: hash,
    label: `Version ${number}, ${role} (${hash.slice(0, 8)})`,
  }));
  const needsReason = unmask || !mayReadMasked;
  return (
    <div className="flex flex-col gap-3">
      <Form
        form={form}
        className="flex flex-col gap-2"
        onSend={() => {
          if (needsReason) reason.require((text) => replay.mutate({ requestId, version, unmask, reason: text }));
          else replay.mutate({ requestId, version, unmask, reason: reason.text });
        }}
      >
        <div className="flex flex-wrap items-end gap-2">
          <SelectField label="Application version" options={options} {...form.field("version")} value={version} />
          <Button type="submit" disabled={replay.isPending}>
            {replay.isPending ? "Replaying…" : "Replay"}
          </Button>
        </div>
        <CheckField label="Show confidential values" {...form.field("unmask")} />
      </Form>
      {!versions.data.some(({ role }) => role === "candidate") && <NoCandidate />}
      {replay.isError && <Banner tone="bad" title={problemOf(replay.error).sentence} urgent />}
      {replay.data !== undefined && <ReplayResult replay={replay.data} />}
    </div>
  );
}

function NoCandidate() {
  return (
    <p className="text-ink-faint text-xs">
      To try a fix first, an administrator loads it as the candidate with <code>npx redoubt app candidate FOLDER</code>{" "}
      or on the page{" "}
      <Link href="/applications" className="text-accent underline underline-offset-2">
        Applications
      </Link>
      .
    </p>
  );
}
