"use client";
/** Shows and changes how end users are sanctioned for a proved attack. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";

type Policy = Answers["blocks"]["policy"]["policy"];

const effects: Readonly<Record<Policy, string>> = {
  gradual:
    "A proved attack first slows, then pauses that one operation for its sender. Only several different proved attacks lead to a ban.",
  strict: "The first proved attack blocks an end user, as it does a client with a key.",
};

export function SanctionPolicy() {
  // Polled, because no event reports a change.
  const { data, error } = useQuery({ ...useTRPC().blocks.policy.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("host.block");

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
          {mayChange && !data.isFixed && (
            <DialogButton dialog={(close) => <PolicyDialog policy={other} onClose={close} />}>
              Switch to {other}…
            </DialogButton>
          )}
        </div>
      )}
    </Section>
  );
}

function PolicyDialog({ policy, onClose }: { policy: Policy; onClose: () => void }) {
  const trpc = useTRPC();

  const change = useMutation(
    trpc.blocks.setPolicy.mutationOptions({
      onSuccess: ({ isApplied }) => isApplied && onClose(),
      onSettled: useRefresh(trpc.blocks.policy.queryKey()).onSettled,
    }),
  );
  return (
    <ReasonDialog
      title={`Switch to the ${policy} policy`}
      description={`${effects[policy]} Existing blocks stay.`}
      action="Switch"
      onSend={(reason) => change.mutateAsync({ policy, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt block policy ${policy}`} />}
    >
      {change.data?.isApplied === false && (
        <Banner tone="warn" title="Saved, but the traffic regulator has not confirmed it" urgent>
          It applies once the regulator answers.
        </Banner>
      )}
    </ReasonDialog>
  );
}
