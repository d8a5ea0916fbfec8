/** Mail addresses in the forms that mail servers accept, which are more than web forms do. */
const ATOM = String.raw`[^\s\p{Cc}()<>\[\]:;@\\,"]+`;
const QUOTED = String.raw`"[^"\\<>\p{Cc}]+"`;
const LABEL = String.raw`[\p{L}\p{M}\p{N}_\-]+`;
const DOMAIN = String.raw`${LABEL}(?:\.${LABEL})*|\[(?:[Ii][Pp][Vv]6:)?[\d.:A-Fa-f]+\]`;

/** Exactly one address, without a display name. Alerts and mail effects share it. */
export const MAIL_ADDRESS: RegExp = new RegExp(`^(?:${ATOM}|${QUOTED})@(?:${DOMAIN})$`, "u");
