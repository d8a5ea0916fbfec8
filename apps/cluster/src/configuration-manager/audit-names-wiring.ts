/** Names the subjects that audit entries know only by their IDs, from what the administration API shows of them. */
import { addressHint } from "@redoubt/delivery";
import { withTimeout } from "../runtime/async/promises.ts";
import type { SubjectName } from "./access/audit/subject-names.ts";
import type { AdministrationContext } from "./api/trpc.ts";
import type { AdministrationRouter } from "./router.ts";

type Api = ReturnType<AdministrationRouter["createCaller"]>;
type Lookup = (api: Api, id: string) => Promise<string | undefined>;

/** A change must not wait long for its name. */
const LOOKUP_MS = 2_000;
const NAME_MAX = 200;
const HASH = /^[0-9a-f]{64}$/;

const listed =
  <Item>(list: (api: Api) => Promise<readonly Item[]>, key: keyof Item, name: (item: Item) => string): Lookup =>
  async (api, id) => {
    const found = (await list(api)).find((item) => String(item[key]) === id);
    return found && name(found);
  };

const version = listed(
  async (api) => (await api.applications.status()).versions,
  "hash",
  ({ name, version }) => `${name} ${version}`,
);

/** By action, or group of actions. */
const LOOKUPS: Readonly<Record<string, Lookup>> = {
  applications: version,
  "history.check": version,
  approvals: listed(
    (api) => api.approvals.list(),
    "approvalId",
    ({ title }) => title,
  ),
  "detectors.unfollow": listed(
    async (api) => (await api.detectors.show()).feeds,
    "feedId",
    ({ file, node }) => `${file} on ${node}`,
  ),
  incidents: async (api, incidentId) => (await api.incidents.group({ incidentId })).title.replace(/\.$/, ""),
  "maintenance.end": listed(
    (api) => api.maintenance.list(),
    "windowId",
    ({ node }) => node,
  ),
  async quarantine(api, requestId) {
    const item = HASH.test(requestId) ? await api.quarantine.item({ requestId }) : undefined;
    return item && `${item.operation} from ${item.client}`;
  },
  repairs: listed(
    (api) => api.repairs.list(),
    "id",
    ({ selection }) => selection,
  ),
  async requests(api, requestId) {
    const { operation, client } = await api.requests.show({ requestId });
    return `${operation} from ${client}`;
  },
  signatures: listed(
    (api) => api.signatures.list(),
    "signatureId",
    ({ kind, operation }) => `${kind}, for ${operation}`,
  ),
  "silences.end": listed(
    (api) => api.silences.list(),
    "silenceId",
    ({ about }) => `about ${about ?? "everything"}`,
  ),
  subscriptions: listed(
    (api) => api.subscriptions.list(),
    "subscriptionId",
    ({ channel, address, owner }) => `${channel} to ${addressHint(address)}, of ${owner}`,
  ),
};

export function subjectNames(router: AdministrationRouter, context: Omit<AdministrationContext, "actor">): SubjectName {
  const api = router.createCaller({ ...context, actor: { name: "manager", role: "admin", via: "local" } });
  return async (action, subject) => {
    const lookup = LOOKUPS[action] ?? LOOKUPS[action.split(".")[0] ?? ""];
    const name = await (lookup && withTimeout(lookup(api, subject), LOOKUP_MS, undefined).catch(() => undefined));
    return name?.slice(0, NAME_MAX);
  };
}
