"use client";
/** Shows and changes how end users are sanctioned for a proved attack. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { usePermission } from "../shell/use-permission";

type Policy = Answers["hosts"]["policy"]["policy"];

const effects: Readonly<Record<Policy, string>> = {
  gradual:
    "A proved attack first slows, then pauses that one operation for its sender. Only several different proved attacks lead to a ban.",
  strict: "The first proved attack blocks an end user, as it does a client with a key.",
};

export function SanctionPolicy() {
  // Polled, because no event reports a change.
  const { data, error } = useQuery({ ...useTRPC().hosts.policy.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("host.block");
  const [choosing, setChoosing] = useState<Policy | null>(null);
  const other = data?.policy === "strict" ? "gradual" : "strict";
  return (
    <Section id="policy" title="Policy for end users" aside={data?.isFixed ? "set by --strict-paper" : undefined}>
      {data === undefined ? (
        <Unavailable error={error} what="the policy" />
      ) : (
        <div className="flex flex-wrap items-center justify-between gap-3">
          <p className="text-sm">
            The policy is <strong>{data.policy}</strong>. {effects[data.policy]}
          </p>
          {mayChange && !data.isFixed && <Button onClick={() => setChoosing(other)}>Switch to {other}…</Button>}
        </div>
      )}
      {choosing !== null && <PolicyDialog policy={choosing} onClose={() => setChoosing(null)} />}
    </Section>
  );
}

function PolicyDialog({ policy, onClose }: { policy: Policy; onClose: () => void }) {
  const trpc = useTRPC();
  const reason = useReason();
  const change = useMutation(
    trpc.hosts.setPolicy.mutationOptions({
      onSuccess: ({ isApplied }) => isApplied && onClose(),
      onSettled: useRefresh(trpc.hosts.policy.queryKey()).onSettled,
    }),
  );
  return (
    <FormDialog
      title={`Switch to the ${policy} policy`}
      description={`${effects[policy]} Existing blocks stay.`}
      action="Switch"
      sending={change}
      onSend={() => reason.isGiven() && change.mutate({ policy, reason: reason.text })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt block policy ${policy}`} />}
    >
      <ReasonField reason={reason} />
      {change.data?.isApplied === false && (
        <Banner tone="warn" title="Saved, but the traffic regulator has not confirmed it" urgent>
          It applies once the regulator answers.
        </Banner>
      )}
    </FormDialog>
  );
}
