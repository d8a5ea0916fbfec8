/** Loaded into the console's server before it starts, so that its requests to an identity provider use the same proxy as the manager's. */
import { setGlobalDispatcher } from "undici";
import { outboundDispatcher } from "./adapters/webhook/outbound.ts";

setGlobalDispatcher(await outboundDispatcher());
