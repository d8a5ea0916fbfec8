export const PRODUCT_VERSION = "0.5.0";

/** The format of everything in a data folder (docs/operate/upgrades.md#data-formats). */
export const DATA_FORMAT = 21;

/**
 * Processes talk only to those of the same revision. Raise it when a message changes, or when a migration must not run
 * beside the previous release (docs/operate/upgrades.md#across-protocol-revisions).
 */
export const PROTOCOL_REVISION = 8;

/** Why a server, a node or a manager is refused, and what to do about it. */
export const otherRevisionText = (who: string): string =>
  `${who} runs a release with another protocol revision; install the newer release on every host, and run redoubt up on those that had the older one (see docs/operate/upgrades.md#across-protocol-revisions)`;
