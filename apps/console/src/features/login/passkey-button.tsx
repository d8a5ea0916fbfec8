"use client";
import type { FieldValues } from "react-hook-form";
import { authCall, authClient } from "@/live/auth-client";
import { Button, type ButtonProps } from "@/ui/button";
import type { FormState } from "@/ui/forms/use-form";

type PasskeyButtonProps<Values extends FieldValues> = Omit<ButtonProps, "form"> & {
  /** It shows the error. */
  form: FormState<Values>;
  onDone: () => void;
};

export function PasskeyButton<Values extends FieldValues>({ form, onDone, ...button }: PasskeyButtonProps<Values>) {
  const logIn = () =>
    authCall(authClient.signIn.passkey()).then(onDone, ({ message }: Error) => form.setError("root", { message }));
  return (
    // A second prompt would cancel the first.
    <Button {...button} onClick={({ detail: clicks }) => clicks < 2 && void logIn()}>
      Use a passkey
    </Button>
  );
}
