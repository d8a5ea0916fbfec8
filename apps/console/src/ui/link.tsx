import NextLink from "next/link";
import type { ComponentProps, ReactNode } from "react";

/** A name that leads to its page. There are many on a page, so they are not prefetched. */
export function NameLink({ href, children }: { href: string; children: ReactNode }) {
  return (
    <NextLink
      href={href}
      prefetch={false}
      className="underline decoration-line-strong underline-offset-2 hover:decoration-ink"
    >
      {children}
    </NextLink>
  );
}

type LinkProps = Omit<ComponentProps<typeof NextLink>, "className">;

/** A link in the colour of the text around it. */
export const PlainLink = (link: LinkProps) => <NextLink {...link} className="underline-offset-2 hover:underline" />;

export const AccentLink = (link: LinkProps) => (
  <NextLink {...link} className="text-accent underline-offset-2 hover:underline" />
);

/** The link above a page's heading. */
export function ParentLink({ href, children }: { href: string; children: ReactNode }) {
  return (
    <NextLink href={href} className="text-ink-faint text-xs underline-offset-2 hover:underline">
      {children}
    </NextLink>
  );
}
