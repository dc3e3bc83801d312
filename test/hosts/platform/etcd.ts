// etcd as kubeadm sets it up: one CA, certificates required of clients and peers, and metrics on a plain port.
import type { Authority } from "../../e2e/certificates.ts";
import { addresses, etcdMetricsAddress, etcdPki, members, type Member } from "./layout.ts";
import { service, type Files } from "./services.ts";

export async function etcdFiles(
  name: Member,
  authority: Authority,
  { program, servesV2 }: { program: string; servesV2: boolean },
): Promise<Files> {
  const address = addresses[name];
  const pair = async (file: string, subject: string, names: string[]): Promise<Files> => {
    const { cert, key } = await authority.issue(`CN=${subject}`, names);
    return { [`pki/${file}.crt`]: cert, [`pki/${file}.key`]: key };
  };
  const names = [name, "localhost", address, "127.0.0.1"];
  return {
    ...service("etcd", program, "EnvironmentFile=/var/config/etcd.env"),
    "pki/ca.crt": authority.ca,
    ...(await pair("server", name, names)),
    ...(await pair("peer", name, names)),
    ...(await pair("healthcheck-client", "kube-etcd-healthcheck-client", ["client"])),
    "etcd.env": `ETCD_NAME=${name}
ETCD_DATA_DIR=/var/lib/etcd
ETCD_LISTEN_CLIENT_URLS=https://${address}:2379,https://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=https://${address}:2379
ETCD_LISTEN_PEER_URLS=https://${address}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://${address}:2380
ETCD_LISTEN_METRICS_URLS=http://${etcdMetricsAddress(name)}
ETCD_INITIAL_CLUSTER=${members.map((member) => `${member}=https://${addresses[member]}:2380`).join()}
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_CLIENT_CERT_AUTH=true
ETCD_TRUSTED_CA_FILE=${etcdPki}/ca.crt
ETCD_CERT_FILE=${etcdPki}/server.crt
ETCD_KEY_FILE=${etcdPki}/server.key
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCD_PEER_TRUSTED_CA_FILE=${etcdPki}/ca.crt
ETCD_PEER_CERT_FILE=${etcdPki}/peer.crt
ETCD_PEER_KEY_FILE=${etcdPki}/peer.key
ETCD_PRE_VOTE=true
ETCD_ENABLE_V2=${servesV2}
`,
  };
}
