"use client";
/** A box that scrolls, and can be reached by keyboard when there is something to scroll. */
import { type ReactNode, useEffect, useRef, useState } from "react";
import { classes } from "./classes";

export function ScrollBox({ label, children, className }: { label: string; children: ReactNode; className?: string }) {
  const box = useRef<HTMLElement>(null);
  const content = useRef<HTMLDivElement>(null);
  const [scrolls, setScrolls] = useState(false);
  useEffect(() => {
    const { current: outer } = box;
    if (outer === null || content.current === null) return;
    const measure = () => setScrolls(outer.scrollWidth > outer.clientWidth || outer.scrollHeight > outer.clientHeight);
    const observer = new ResizeObserver(measure);
    observer.observe(outer);
    observer.observe(content.current);
    return () => observer.disconnect();
  }, []);
  return (
    <section
      ref={box}
      aria-label={label}
      tabIndex={scrolls ? 0 : undefined}
      className={classes("relative min-w-0 overflow-auto outline-offset-[-2px] [scrollbar-width:thin]", className)}
    >
      <div ref={content} className="min-w-fit">
        {children}
      </div>
    </section>
  );
}
