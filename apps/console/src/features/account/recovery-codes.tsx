/** Single-use recovery codes, for logging in when the authenticator app is unavailable. */
import { CopyButton } from "@/ui/hash";

export function RecoveryCodes({ codes }: { codes: readonly string[] }) {
  return (
    <section aria-label="Recovery codes" className="rounded-md border border-line bg-sunken py-1.5 pr-1 pl-3">
      <div className="flex items-center justify-between gap-2">
        <p className="text-ink-soft text-xs">Store these recovery codes apart from your phone. Each works once.</p>
        <CopyButton text={codes.join("\n")} label="Copy recovery codes" />
      </div>
      <ul className="grid grid-cols-2 gap-x-6 py-1 font-mono text-xs sm:grid-cols-3">
        {codes.map((code) => (
          <li key={code}>{code}</li>
        ))}
      </ul>
    </section>
  );
}
