"use client";
/** On an end user's page: what of theirs waits to be erased or has been, and the button that erases it now. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ErrorText } from "@/ui/error-text";
import { DialogButton } from "@/ui/forms/dialog-host";
import { NameLink } from "@/ui/link";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { EraseDialog } from "./erase-dialog";
import { erasureHref, ErasureState } from "./parts";

export function UserErasures({ user }: { user: string }) {
  const trpc = useTRPC();
  const waiting = useQuery({ ...trpc.erasures.waiting.queryOptions({ user }), refetchInterval: 3 * beatMs });
  const erasures = useQuery({ ...trpc.erasures.list.queryOptions({ user, limit: 5 }), refetchInterval: beatMs });
  const { deletions = [] } = waiting.data ?? {};
  const [dueAt, kept] = [deletions.at(-1)?.dueAt, deletions.find((each) => each.kept)?.kept];
  return (
    <>
      <ErrorText error={waiting.error ?? erasures.error} />
      {deletions.length > 0 && (
        <Banner
          tone={kept ? "warn" : "idle"}
          title={`The past values of ${plural(deletions.length, "deleted object")} are waiting to be erased`}
        >
          {dueAt ? (
            <>
              They are due at <Time iso={dueAt} />.
            </>
          ) : (
            "They are erased only on request."
          )}{" "}
          {kept && inert(kept.text)}
        </Banner>
      )}
      {erasures.data?.map(({ id, state, requestedAt, finishedAt }) => (
        <p key={id} className="flex flex-wrap items-center gap-x-2">
          <ErasureState state={state} />
          <Time iso={finishedAt ?? requestedAt} />
          <NameLink href={erasureHref(id)}>
            {state === "done" ? "Receipt" : "Details"} of erasure {id}
          </NameLink>
        </p>
      ))}
    </>
  );
}

export function EraseUserButton({ user }: { user: string }) {
  if (!usePermission("erasure.run")) return null;
  return (
    <DialogButton dialog={(close) => <EraseDialog selection={{ users: [user] }} onClose={close} />}>
      Erase now…
    </DialogButton>
  );
}
