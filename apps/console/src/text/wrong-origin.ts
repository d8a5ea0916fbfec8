/** Why a log-in or a change is rejected when the console is opened at an address that the cluster does not know. */
export const wrongOriginSentence =
  "The console is not configured for this address. An administrator can set it with “redoubt user console-address URL”.";
