"use client";
import { classes } from "./classes";

export interface RangePickerProps<Value extends string> {
  ranges: readonly { value: Value; label: string; spoken: string }[];
  value: Value;
  onChange: (value: Value) => void;
}

export function RangePicker<Value extends string>({ ranges, value: chosen, onChange }: RangePickerProps<Value>) {
  return (
    <fieldset className="flex overflow-hidden rounded-md border border-line-strong">
      <legend className="sr-only">Time range</legend>
      {ranges.map(({ value, label, spoken }) => (
        <button
          key={value}
          type="button"
          aria-pressed={value === chosen}
          aria-label={`${label}, ${spoken}`}
          onClick={() => onChange(value)}
          className={classes(
            "h-[30px] whitespace-nowrap border-line border-l px-2.5 text-xs first-of-type:border-l-0 focus-visible:outline-offset-[-2px]",
            value === chosen ? "bg-accent-soft font-medium text-accent" : "text-ink-soft hover:bg-hover",
          )}
        >
          {label}
        </button>
      ))}
    </fieldset>
  );
}
