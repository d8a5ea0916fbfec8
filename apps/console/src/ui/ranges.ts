/** The time ranges that charts offer. */
export const ranges = [
  { value: "1h", label: "1 h", spoken: "the last hour" },
  { value: "6h", label: "6 h", spoken: "the last 6 hours" },
  { value: "24h", label: "24 h", spoken: "the last 24 hours" },
  { value: "7d", label: "7 d", spoken: "the last 7 days" },
  { value: "30d", label: "30 d", spoken: "the last 30 days" },
] as const;
