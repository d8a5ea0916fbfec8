"use client";
/** The settings that users change for their own login. */
import type { OwnAccount } from "@/server/session";
import { PageHeader, Section } from "@/ui/page";
import { OwnSessions } from "./own-sessions";
import { Passkeys } from "./passkeys";
import { PasswordForm } from "./password-form";
import { SecondFactor } from "./second-factor";

export function AccountPanel({ account }: { account: OwnAccount }) {
  const { hasPassword, hasSecondFactor, passkeys, sessions } = account;
  return (
    <>
      <PageHeader title="Your account" sentence="Your log-in methods and active sessions." />
      <div className="flex flex-col gap-8">
        {hasPassword ? (
          <>
            <SecondFactor isOn={hasSecondFactor} />
            <Passkeys passkeys={passkeys} />
            <Section id="password" title="Password" className="max-w-md">
              <PasswordForm />
            </Section>
          </>
        ) : (
          <p className="max-w-2xl text-ink-soft">
            You log in with single sign-on and have no password here. An administrator can give you a link to choose
            one.
          </p>
        )}
        <OwnSessions sessions={sessions} />
      </div>
    </>
  );
}
