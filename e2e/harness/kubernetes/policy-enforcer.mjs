/**
 * Does the job of a network plug-in: keeps an nftables table on every node in step with the pods and NetworkPolicies. It runs
 * in the cluster's folder. It knows IPv4, port numbers and `matchLabels`, and exits on a selector that it does not know.
 */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { Agent, get } from "node:https";
import { createInterface } from "node:readline";

const [, , server] = process.argv;
const [ca, cert, key] = ["ca.crt", "admin.crt", "admin.key"].map((file) => readFileSync(file));
const agent = new Agent({ ca, cert, key });
const CHECK_MS = 200;

/** Follows one kind of object, and reconnects however the watch ends. @param {string} path @returns {Map<string, any>} */
function watched(path) {
  const objects = new Map();
  /** @param {Error} error */
  const report = ({ message }) => process.stderr.write(`watch of ${path} failed: ${message}\n`);
  const watch = () =>
    get(`${server}${path}?watch=true`, { agent }, (response) => {
      objects.clear();
      createInterface(response)
        .on("line", (line) => {
          const { type, object } = JSON.parse(line);
          if (type === "DELETED") objects.delete(object.metadata.uid);
          else if (type !== "ERROR") objects.set(object.metadata.uid, object);
        })
        .on("error", report);
    })
      .on("error", report)
      .on("close", () => setTimeout(watch, CHECK_MS));
  watch();
  return objects;
}

const pods = watched("/api/v1/pods");
const namespaces = watched("/api/v1/namespaces");
const policies = watched("/apis/networking.k8s.io/v1/networkpolicies");

/** @param {any} selector @param {any} object */
function selects(selector, { metadata }) {
  if (selector?.matchExpressions) throw new Error("matchExpressions are not supported");
  return Object.entries(selector?.matchLabels ?? {}).every(([name, value]) => metadata.labels?.[name] === value);
}

/** @param {(namespace: string) => boolean} isIn @param {any} selector @returns {string[]} */
const addressesOf = (isIn, selector) =>
  [...pods.values()]
    .filter((pod) => pod.status.podIP && isIn(pod.metadata.namespace) && selects(selector, pod))
    .map((pod) => pod.status.podIP);

/** @param {any} peer @param {string} home */
function addressesOfPeer({ ipBlock, podSelector, namespaceSelector }, home) {
  if (ipBlock?.except) throw new Error("except is not supported");
  if (ipBlock) return [ipBlock.cidr];
  const chosen = [...namespaces.values()].filter((each) => selects(namespaceSelector, each));
  /** @param {string} name */
  const isIn = (name) => (namespaceSelector ? chosen.some(({ metadata }) => metadata.name === name) : name === home);
  return addressesOf(isIn, podSelector);
}

/** No condition if there is no address, so that the rule is left out. @param {string} field @param {string[]} addresses */
const among = (field, addresses) =>
  addresses.length > 0 ? [`ip ${field} { ${[...new Set(addresses)].join(", ")} }`] : [];

/** @param {any} port */
const portCondition = ({ protocol, port, endPort = port }) => `${protocol.toLowerCase()} dport ${port}-${endPort}`;

/** @param {"Ingress" | "Egress"} direction */
function chain(direction) {
  const [own, other, peersKey] = direction === "Ingress" ? ["daddr", "saddr", "from"] : ["saddr", "daddr", "to"];
  const [accepted, dropped] = [/** @type {string[]} */ ([]), /** @type {string[]} */ ([])];
  for (const { metadata, spec } of policies.values()) {
    if (!spec.policyTypes.includes(direction)) continue;
    const [subject] = among(
      own,
      addressesOf((name) => name === metadata.namespace, spec.podSelector),
    );
    if (subject === undefined) continue;
    dropped.push(`${subject} drop`);
    for (const { [peersKey]: peers = [], ports = [] } of spec[direction.toLowerCase()] ?? []) {
      const addresses = peers.flatMap((/** @type {any} */ peer) => addressesOfPeer(peer, metadata.namespace));
      for (const peer of peers.length > 0 ? among(other, addresses) : [""])
        for (const port of ports.length > 0 ? ports.map(portCondition) : [""])
          accepted.push(`${subject} ${peer} ${port} accept`);
    }
  }
  const head = ["type filter hook forward priority 0", "ct state established,related accept"];
  return `chain ${direction}Rules {\n${[...head, ...accepted, ...dropped].join("\n")}\n}`;
}

/** The table of each node, by the first process of its current boot. @type {Map<string, string>} */
const applied = new Map();

setInterval(() => {
  const table = `table ip policies\ndelete table ip policies\ntable ip policies {\n${chain("Ingress")}\n${chain("Egress")}\n}\n`;
  for (const file of readdirSync(".").filter((name) => /^n\d\.pid$/.test(name))) {
    const pid = readFileSync(file, "utf8").trim();
    if (pid === "" || applied.get(pid) === table) continue;
    applied.set(pid, table);
    spawnSync("nsenter", ["-t", pid, "-n", "nft", table], { stdio: "inherit" });
  }
}, CHECK_MS);
