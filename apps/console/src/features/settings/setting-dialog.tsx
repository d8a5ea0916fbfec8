"use client";
/** Changes one setting, or a certificate together with its key. */
import { settingText } from "@redoubt/shared";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { CheckField, TextArea, TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { type FormState, useForm } from "@/ui/forms/use-form";

export type Setting = Answers["config"]["show"]["settings"][number];

type Typed = Record<string, string | boolean>;

const linesOf = (text: string): string[] => text.split("\n").flatMap((line) => line.trim() || []);

function consequenceOf({ restarts }: Setting): string {
  if (restarts.length === 0) return "No server restarts.";
  const servers = restarts.map((component) => `${component.replaceAll("-", " ")}s`).join(" and ");
  return `The ${servers} restart one at a time. If there is only one, requests pause meanwhile.`;
}

export function SettingDialog({ settings, onClose }: { settings: readonly Setting[]; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm<Typed>(
    Object.fromEntries(
      settings.map(({ name, kind, values }) => [
        name,
        kind === "boolean" ? values[0] === "true" : values.map((value) => settingText(name, value)).join("\n"),
      ]),
    ),
  );
  const save = useMutation(
    trpc.config.set.mutationOptions({
      onSuccess(overview) {
        queryClient.setQueryData(trpc.config.show.queryKey(), overview);
        onClose();
      },
    }),
  );
  const values = Object.fromEntries(Object.entries(form.values).map(([name, text]) => [name, linesOf(String(text))]));
  return (
    <FormDialog
      title={`Change ${Object.keys(values).join(" and ")}`}
      description={[...new Set(settings.map(consequenceOf))].join(" ")}
      action="Save"
      form={form}
      onSend={() => save.mutateAsync({ values })}
      onClose={onClose}
    >
      {settings.map((setting) => (
        <SettingField key={setting.name} setting={setting} form={form} />
      ))}

      {"admin-address" in values && (
        <Banner tone="warn" title="A wrong address can lock you out">
          If you reach this console through that port, you will need a shell on a manager's host to undo it.
        </Banner>
      )}
    </FormDialog>
  );
}

function SettingField({ setting, form }: { setting: Setting; form: FormState<Typed> }) {
  const { name, kind, description } = setting;
  if (kind === "boolean") return <CheckField label={name} hint={description} {...form.field(name)} />;
  const unit = name.endsWith("Ms") ? "A duration such as 6h. " : "";
  const hint = `${description} ${kind === "list" ? "One per line. " : unit}Empty: ${setting.default}.`;
  const Field = kind === "list" ? TextArea : TextField;
  return <Field label={name} hint={hint} spellCheck={false} {...form.field(name)} />;
}
