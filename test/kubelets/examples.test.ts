import { followPage } from "../e2e/follow-page.ts";
import { pagesOnRigs } from "../e2e/reference-examples.ts";
import { createNamespace, images, useCluster } from "./cluster/index.ts";
import { clusterAdmin, programPath } from "./cluster/layout.ts";
import { from } from "./cluster/processes.ts";
import { installMesh } from "./mesh/index.ts";

function follow(page: string, kubeconfig: string, names: Record<string, string>): Promise<string> {
  return followPage(page, {
    onlyWithOutput: page.startsWith("docs/"),
    shell: from("laptop", "bash"),
    variables: { KUBECONFIG: kubeconfig, PATH: programPath },
    replace: { "node:26-slim": images.node, ...names },
  });
}

describe("the examples on Kubernetes", function () {
  this.timeout("10m");
  useCluster();

  it("the web service passes its gate, with the rights of one namespace", async () => {
    const shop = await createNamespace("shop");
    await follow("examples/kubernetes/README.md", await shop.admin(), { shop: shop.name });
  });

  it("the reference's drill holds, with the same rights", async () => {
    const shop = await createNamespace("shop");
    await shop.deploy("web");
    await follow(pagesOnRigs.cluster, await shop.admin(), { shop: shop.name });
  });

  it("the mesh passes its gate", async () => {
    const shop = await createNamespace("standin");
    const { controlPlane } = await installMesh("linkerd", { namespaces: [shop.name], enrol: false });
    await follow("examples/mesh/README.md", clusterAdmin, {
      shop: shop.name,
      "namespace linkerd": `namespace ${controlPlane.name}`,
    });
  });
});
