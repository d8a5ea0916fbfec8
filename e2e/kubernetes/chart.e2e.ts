/** Renders the chart with Helm, without a Kubernetes. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parseAllDocuments } from "yaml";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { check } from "../harness/suite.ts";
import { installFromCondaForge } from "../support/conda-forge.ts";

/** Kept between runs. */
const WORK_FOLDER = "/var/tmp/redoubt-helm";

async function documentsOf(values: string) {
  const helm = join(await installFromCondaForge(WORK_FOLDER, "kubernetes-helm=4.2.0"), "bin", "helm");
  const flags = ["--set", "database.secret=a,clients.tlsSecret=b,profile=basic", "--values", "-"];
  const chart = join(projectRoot, "deploy", "helm");
  const text = execFileSync(helm, ["template", "redoubt", chart, ...flags], { input: values, stdio: "pipe" });
  return parseAllDocuments(text.toString());
}

/** For each StatefulSet, the names of its variables, mounts and volumes. */
async function render(values: string): Promise<Map<string, string[]>> {
  const sets = new Map<string, string[]>();
  for (const document of await documentsOf(values)) {
    if (document.get("kind") !== "StatefulSet") continue;
    const { metadata, spec } = document.toJS();
    const { containers, volumes } = spec.template.spec;
    sets.set(
      metadata.name,
      [...containers[0].env, ...containers[0].volumeMounts, ...volumes].map(({ name }) => name),
    );
  }
  return sets;
}

check("the manual's extra variables and volumes reach only the pods that need them", async () => {
  const page = readFileSync(join(projectRoot, "docs/operate/kubernetes.md"), "utf8");
  const [plain, extended] = [await render("{}"), await render(String(/```yaml\n(extraEnv.*?)```/s.exec(page)?.[1]))];
  const added = [...extended].map(([set, names]) => [set, names.filter((name) => !plain.get(set)?.includes(name))]);
  const variables = ["HTTPS_PROXY", "NODE_EXTRA_CA_CERTS"];
  expect(Object.fromEntries(added)).toEqual({
    "redoubt-manager": [...variables, "company-ca", "backup-key", "company-ca", "backup-key"],
    "redoubt-regulator": [...variables, "company-ca", "company-ca"],
    "redoubt-master": [],
    "redoubt-replica": [],
    "redoubt-execution": [],
    "redoubt-acceptance": [],
  });
});

check("they may be absent, as in the values of an earlier chart, but must be lists", async () => {
  expect(await render("{ extraEnv: null, extraVolumes: null, extraVolumeMounts: null }")).toEqual(await render("{}"));
  await expect(render("extraEnv: { A: b }")).rejects.toThrow("extraEnv: a list expected");
});

check("the manual's values for a cell route its tenants from a trusted Gateway", async () => {
  const page = readFileSync(join(projectRoot, "docs/operate/cells.md"), "utf8");
  const values = String(/```yaml\n(.*?)```/s.exec(page)?.[1]);
  const routes = async (text: string) =>
    (await documentsOf(text)).filter((each) => each.get("kind") === "HTTPRoute").map((each) => each.toJS().spec);
  expect(await routes("{}")).toEqual([]);
  expect(await routes(values)).toMatchObject([
    {
      parentRefs: [{ name: "public" }],
      hostnames: ["acme.service.example", "initech.service.example"],
      rules: [{ backendRefs: [{ name: "redoubt-clients", port: 7400 }] }],
    },
  ]);
  const many = values.replace("acme.service.example", Array.from({ length: 19 }, (_, n) => `t${n}.example`).join());
  expect((await routes(many)).map(({ hostnames }) => hostnames.length)).toEqual([16, 4]);
  await expect(routes(values.replace(/trustedProxies.*/, ""))).rejects.toThrow("clients.trustedProxies");
  await expect(routes(values.replace(/parentRefs.*/, ""))).rejects.toThrow("clients.gateway.parentRefs");
});
