// What each family of shards needs besides Node, by the names that scripts/setup.sh takes. `clients` are small command
// line tools such as curl, `tools` are what faults on machines run, and `newer` is scripts/newer-programs.sh.
const basic = ["lab", "clients"];
const machines = [...basic, "tools", "sshd", "systemd", "newer"];
const lab = [...machines, "aws", "prometheus"];
const cluster = [...lab, "kubernetes", "nats"];
const quick = [...cluster, "kcat", "nginx", "coredns", "helm"];
const endToEnd = [...quick, "chromium", "postgres", "seaweedfs"];
const hosts = [...machines, "postgres", "databases", "prometheus"];
/** That cluster fetches its own Kubernetes: test/kubelets/cluster/install.ts. */
const kubelets = [...basic, "kubernetes", "conntrack", "nginx", "postgres", "java", "helm"];

export const programsFor = {
  machines,
  lab,
  cluster,
  quick,
  endToEnd,
  hosts,
  kubelets,
  kubeadm: [...basic, "kubernetes", "sshd"],
  faults: [...cluster, ...hosts, "nginx", "moto"],
  ci: [...basic, "ci"],
  release: [...basic, "release"],
  site: ["chromium", "site"],
  moto: [...basic, "aws", "moto", "opentofu"],
  toxiproxy: ["clients", "toxiproxy"],
  keda: [...kubelets, "nats"],
  kwok: [...basic, "kubernetes", "newer", "moto"],
  kafka: [...machines, "kafka"],
  benchmarks: [...endToEnd, "venv"],
};
