"use client";
/** Changes one setting, or a certificate together with its key. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { CheckField, TextArea, TextField } from "@/ui/field";
import { FormDialog } from "../shell/form-dialog";

export type Setting = Answers["config"]["show"]["settings"][number];

const linesOf = (text: string): string[] => text.split("\n").flatMap((line) => line.trim() || []);

function consequenceOf({ restarts }: Setting): string {
  if (restarts.length === 0) return "No server restarts.";
  const servers = restarts.map((component) => `${component.replaceAll("-", " ")}s`).join(" and ");
  return `The ${servers} restart one at a time. If there is only one, requests pause meanwhile.`;
}

export function SettingDialog({ settings, onClose }: { settings: readonly Setting[]; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [texts, setTexts] = useState(Object.fromEntries(settings.map(({ name, values }) => [name, values.join("\n")])));
  const save = useMutation(
    trpc.config.set.mutationOptions({
      onSuccess(overview) {
        queryClient.setQueryData(trpc.config.show.queryKey(), overview);
        onClose();
      },
    }),
  );
  const values = Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, linesOf(text)]));
  return (
    <FormDialog
      title={`Change ${Object.keys(texts).join(" and ")}`}
      description={[...new Set(settings.map(consequenceOf))].join(" ")}
      action="Save"
      sending={save}
      onSend={() => save.mutate({ values })}
      onClose={onClose}
    >
      {(problems) => (
        <>
          {settings.map((setting) => (
            <SettingField
              key={setting.name}
              setting={setting}
              text={texts[setting.name] ?? ""}
              error={problems[setting.name]}
              onText={(text) => setTexts({ ...texts, [setting.name]: text })}
            />
          ))}
          {/* A value can be refused because of another setting, such as a name for a port that is closed. */}
          {Object.entries(problems).map(
            ([field, problem]) =>
              !settings.some(({ name, kind }) => name === field && kind !== "boolean") && (
                <Banner key={field} tone="bad" title={problem} urgent />
              ),
          )}
          {"admin-address" in texts && (
            <Banner tone="warn" title="A wrong address can lock you out">
              If you reach this console through that port, you will need a shell on a manager's host to undo it.
            </Banner>
          )}
        </>
      )}
    </FormDialog>
  );
}

interface SettingFieldProps {
  setting: Setting;
  text: string;
  error: string | undefined;
  onText: (text: string) => void;
}

function SettingField({ setting, text, error, onText }: SettingFieldProps) {
  const { name, kind, description } = setting;
  if (kind === "boolean")
    return (
      <CheckField
        label={name}
        hint={description}
        checked={text === "true"}
        onChange={(event) => onText(String(event.target.checked))}
      />
    );
  const unit = name.endsWith("Ms") ? "A duration such as 6h, or milliseconds. " : "";
  const hint = `${description} ${kind === "list" ? "One per line. " : unit}Empty: ${setting.default}.`;
  const field = { label: name, hint, error, value: text, spellCheck: false };
  if (kind === "list") return <TextArea {...field} onChange={(event) => onText(event.target.value)} />;
  return <TextField {...field} onChange={(event) => onText(event.target.value)} />;
}
