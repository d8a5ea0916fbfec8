"use client";
import { useState } from "react";
import { Button } from "@/ui/button";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { RecoveryCodesDialog, TurnOffDialog } from "./password-dialogs";
import { SetUpDialog } from "./set-up-dialog";

type Step = "set-up" | "codes" | "off";

export function SecondFactor({ isOn }: { isOn: boolean }) {
  const [step, setStep] = useState<Step | null>(null);
  const close = () => setStep(null);
  return (
    <Section id="second-factor" title="Authenticator app">
      <div className="flex flex-wrap items-center justify-between gap-x-6 gap-y-3 rounded-md border border-line bg-surface px-3 py-2.5">
        <div className="min-w-0">
          {isOn ? <Status tone="good">On</Status> : <Status tone="warn">Off</Status>}
          <p className="mt-0.5 max-w-2xl text-ink-soft">
            {isOn
              ? "Each log-in requires your password and a code from your authenticator app."
              : "Add two-factor authentication so that a stolen password is not enough to log in."}
          </p>
        </div>
        <div className="flex flex-wrap gap-2">
          {isOn ? (
            <>
              <Button onClick={() => setStep("codes")}>New recovery codes…</Button>
              <Button look="danger" onClick={() => setStep("off")}>
                Turn off…
              </Button>
            </>
          ) : (
            <Button look="primary" onClick={() => setStep("set-up")}>
              Set up…
            </Button>
          )}
        </div>
      </div>
      {step === "set-up" && <SetUpDialog onClose={close} />}
      {step === "codes" && <RecoveryCodesDialog onClose={close} />}
      {step === "off" && <TurnOffDialog onClose={close} />}
    </Section>
  );
}
