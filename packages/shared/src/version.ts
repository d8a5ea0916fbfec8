export const PRODUCT_VERSION = "0.4.0";

/** The format of everything in a data folder (docs/operate/upgrades.md#data-formats). */
export const DATA_FORMAT = 19;

/** Rises when servers learn a message that older ones would refuse. They report it, so the manager knows when to use it. */
export const PROTOCOL_REVISION = 4;
