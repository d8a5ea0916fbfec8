export const PRODUCT_VERSION = "0.1.0";

/** Rises when servers learn a message that older ones would refuse. They report it, so the manager knows when to use it. */
export const PROTOCOL_REVISION = 1;
