import { Banner } from "@/ui/banner";

/** The login opens in another tab, so that this one keeps its forms. */
export function SessionEnded({ title = "Your session has ended", className }: { title?: string; className?: string }) {
  return (
    <Banner tone="warn" urgent className={className} title={title}>
      <a href="/login" target="_blank" rel="noopener" className="underline underline-offset-2">
        Log in again in another tab
      </a>{" "}
      and continue here; your input is kept.
    </Banner>
  );
}
