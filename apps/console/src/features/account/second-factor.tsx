"use client";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { RecoveryCodesDialog, TurnOffDialog } from "./password-dialogs";
import { SetUpDialog } from "./set-up-dialog";

export function SecondFactor({ isOn }: { isOn: boolean }) {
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
              <DialogButton dialog={(close) => <RecoveryCodesDialog onClose={close} />}>
                New recovery codes…
              </DialogButton>
              <DialogButton look="danger" dialog={(close) => <TurnOffDialog onClose={close} />}>
                Turn off…
              </DialogButton>
            </>
          ) : (
            <DialogButton look="primary" action="authenticator" dialog={(close) => <SetUpDialog onClose={close} />}>
              Set up…
            </DialogButton>
          )}
        </div>
      </div>
    </Section>
  );
}
