"use client";
/** What keeps values from erasure and history from retention, and the dialogs that place and lift a hold. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { CheckField, TextField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { DurationField, msOf, ReasonField, wordsOf } from "@/ui/forms/fields";
import { FormDialog, ReasonDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { NameLink } from "@/ui/link";
import { Section } from "@/ui/page";
import { Cell, Head, Row, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";

type Hold = Answers["holds"]["list"][number];

export function Holds() {
  const { data, error } = useQuery({ ...useTRPC().holds.list.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("retention.manage");
  const place = (
    <DialogButton size="sm" action="hold" dialog={(close) => <PlaceDialog onClose={close} />}>
      Place a hold…
    </DialogButton>
  );
  return (
    <Section id="holds" title="Holds" aside={mayChange && place}>
      {data === undefined ? (
        <Unavailable error={error} what="the holds" />
      ) : data.length === 0 ? (
        <p className="text-ink-soft">Nothing is held.</p>
      ) : (
        <Table label="Holds" stacks>
          <Head titles={["Why", "Erasure keeps", "Retention keeps", "Waiting", "Action"]} />
          <tbody>
            {data.map((hold) => (
              <HoldRow key={hold.id ?? `${hold.since} ${hold.text}`} hold={hold} mayLift={mayChange} />
            ))}
          </tbody>
        </Table>
      )}
    </Section>
  );
}

function HoldRow({ hold, mayLift }: { hold: Hold; mayLift: boolean }) {
  const { id, text, keeps, historyFrom, delays, path } = hold;
  return (
    <Row>
      <Cell className="break-words">{inert(text)}</Cell>
      <Cell data-label="Erasure keeps" className="break-words">
        {inert(keeps ?? "Nothing")}
      </Cell>
      <Cell data-label="Retention keeps">
        {historyFrom ? (
          <span>
            History since <Time iso={new Date(historyFrom).toISOString()} />
          </span>
        ) : historyFrom === null ? (
          "Nothing"
        ) : (
          "All history"
        )}
      </Cell>
      <Cell data-label="Waiting">
        {delays === null ? (
          "–"
        ) : (
          <span>
            {plural(delays.objects, "object")}, due from <Time iso={delays.dueAt} />
          </span>
        )}
      </Cell>
      <Cell>
        {id === null && path !== null && <NameLink href={path}>Review</NameLink>}
        {id !== null && mayLift && (
          <DialogButton size="sm" dialog={(close) => <LiftDialog id={id} keeps={keeps} onClose={close} />}>
            Lift hold {id}…
          </DialogButton>
        )}
      </Cell>
    </Row>
  );
}

function PlaceDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const form = useForm({ users: "", objects: "", all: false, historyFrom: "", reason: "" });
  const place = useMutation(trpc.holds.place.mutationOptions(useRefresh(trpc.holds.pathKey(), onClose)));
  const { all } = form.values;
  const names = { autoComplete: "off", spellCheck: false };
  return (
    <FormDialog
      title="Place a hold"
      description="Until the hold is lifted, what it names is not erased, and no history, incident or event is deleted."
      action="Place the hold"
      form={form}
      onSend={({ users, objects, historyFrom: age, reason }) =>
        place.mutateAsync({
          ...(all ? { all } : { users: wordsOf(users), objects: wordsOf(objects) }),
          ...(msOf(age) > 0 && { historyFrom: new Date(Date.now() - msOf(age)).toISOString() }),
          reason,
        })
      }
      onClose={onClose}
    >
      <CheckField
        label="Keep everything"
        checked={all}
        onChange={({ target }) => form.setValue("all", target.checked)}
      />
      {!all && (
        <>
          <TextField label="End users" hint="Their IDs, separated by spaces." {...names} {...form.field("users")} />
          <TextField label="Objects" hint="Such as account/17." {...names} {...form.field("objects")} />
        </>
      )}
      <DurationField
        label="History that it needs"
        hint="Such as 90d. Retention may drop what is older than that today. Empty: all."
        isOptional
        form={form}
        name="historyFrom"
      />
      <ReasonField form={form} />
    </FormDialog>
  );
}

function LiftDialog({ id, keeps, onClose }: Pick<Hold, "keeps"> & { id: string; onClose: () => void }) {
  const trpc = useTRPC();
  const lift = useMutation(trpc.holds.lift.mutationOptions(useRefresh(trpc.holds.pathKey(), onClose)));
  return (
    <ReasonDialog
      title={`Lift hold ${id}`}
      description={`It keeps ${inert(keeps ?? "nothing")}. Whatever is due, and has no other hold, is then erased for good.`}
      action="Lift the hold"
      look="danger"
      onSend={(reason) => lift.mutateAsync({ id, reason })}
      onClose={onClose}
    />
  );
}
