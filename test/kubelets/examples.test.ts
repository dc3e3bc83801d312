import { followPage } from "../e2e/follow-page.ts";
import { pagesOnRigs } from "../e2e/reference-examples.ts";
import { confirmed, withoutBlocks } from "../how-to/adapt.ts";
import { createNamespace, images, useCluster } from "./cluster/index.ts";
import { clusterAdmin, programPath } from "./cluster/layout.ts";
import { from } from "./cluster/processes.ts";
import { installMesh } from "./mesh/index.ts";

function follow(page: string, kubeconfig: string, names: Record<string, string>): Promise<string> {
  return followPage(page, {
    onlyWithOutput: page === pagesOnRigs.cluster,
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

  it("the how-to's workload keeps serving while one of its proxies is killed", async () => {
    const shop = await createNamespace("standin");
    await installMesh("linkerd", { namespaces: [shop.name] });
    await shop.deploy("checkout");
    await follow("docs/how-to/meshes.md", clusterAdmin, {
      shop: shop.name,
      ...confirmed("run mesh-proxy-kill"),
      // mesh-drills.test.ts runs that drill, which takes minutes.
      ...withoutBlocks("kubectl label namespace linkerd"),
      // This cluster has no linkerd 1.x.
      ...withoutBlocks("firedrill init --namespace linkerd", "firedrill plan linkerd-kill", "page="),
    });
  });
});
