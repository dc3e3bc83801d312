/** The names and addresses of the lab's platform. Modelled on the public etcd3 recipe for AWS. */
export const region = "eu-west-1";
export const accountId = "000000000000";

/** Zones are the three subnets of the VPC 10.200.0.0/16; each has a bridge with the router's addresses in it. */
export const zones = [
  { name: "eu-west-1a", bridge: "zone-a", cidr: "10.200.1.0/24", router: "10.200.1.1", routerMac: "02:00:0a:c8:01:01" },
  { name: "eu-west-1b", bridge: "zone-b", cidr: "10.200.2.0/24", router: "10.200.2.1", routerMac: "02:00:0a:c8:02:01" },
  { name: "eu-west-1c", bridge: "zone-c", cidr: "10.200.3.0/24", router: "10.200.3.1", routerMac: "02:00:0a:c8:03:01" },
] as const;
export type Zone = (typeof zones)[number];

/** The VPC of the specimen's walled part, which is peered with the other and has subnets in two of the zones. */
export const walledCidr = "10.201.0.0/16";
export const walledSubnets = [
  {
    zone: "eu-west-1a",
    bridge: "walled-a",
    cidr: "10.201.1.0/24",
    router: "10.201.1.1",
    routerMac: "02:00:0a:c9:01:01",
  },
  {
    zone: "eu-west-1b",
    bridge: "walled-b",
    cidr: "10.201.2.0/24",
    router: "10.201.2.1",
    routerMac: "02:00:0a:c9:02:01",
  },
] as const;

export const networks = [...zones, ...walledSubnets] as const;
export type Network = (typeof networks)[number];

export const vpcCidr = "10.200.0.0/16";
export const dnsAddress = "10.200.0.2";
export const awsAddress = "10.200.0.3";
/** Where tools and firedrill itself run: in the VPC, but in no zone. */
export const harnessAddress = "10.200.0.10";
export const awsEndpoint = `http://${awsAddress}`;
export const metadataAddress = "169.254.169.254";
/**
 * Any are accepted, as the lab's AWS checks no signatures. The secret must not be a word that the lab uses, as secrets
 * are masked in all output.
 */
export const credentials = { accessKeyId: "lab", secretAccessKey: "any-key-opens-this-door" } as const;

export const platformKey = "platform";

export const environmentTag = "lab";
export const etcdDomain = `etcd3.${region}.i.lab.example.com`;
export const clientPort = 2379;
/** The root user of an etcd that requires a login. It is no secret. */
export const etcdRoot = { name: "root", password: "password-of-the-lab" } as const;
export const peerPort = 2380;
export const ssh = { from: 22, to: 22 } as const;
export const volumeDevice = "/dev/xvdf";
export const etcdDataDir = "/var/lib/etcd";
/** The folder of a volume in which preallocated space costs no memory: etcd's log. */
export const sparseFolder = "sparse";

export interface Member {
  /** `peer-3`: etcd's own name for it, and ours. */
  readonly short: string;
  /** `peer-3.etcd3`, the tag `role`. */
  readonly role: string;
  /** Its DNS name, its `Name` tag and the name of its group. */
  readonly name: string;
  readonly volumeName: string;
  readonly zone: Zone;
  readonly clientUrl: string;
  readonly peerUrl: string;
}

/** Nine members of etcd, three in each zone: peer-1 to 3 in the first, 4 to 6 in the second, 7 to 9 in the third. */
export const members: readonly Member[] = zones.flatMap((zone, zoneIndex) =>
  [1, 2, 3].map((inZone) => {
    const short = `peer-${zoneIndex * 3 + inZone}`;
    const name = `${short}.${etcdDomain}`;
    return {
      short,
      role: `${short}.etcd3`,
      name,
      volumeName: `${short}-ssd.${etcdDomain}`,
      zone,
      clientUrl: `http://${name}:${clientPort}`,
      peerUrl: `http://${name}:${peerPort}`,
    };
  }),
);

export const awsHosts: readonly string[] = [
  `ec2.${region}.amazonaws.com`,
  `autoscaling.${region}.amazonaws.com`,
  `sts.${region}.amazonaws.com`,
  "sts.amazonaws.com",
  `cloudtrail.${region}.amazonaws.com`,
  `elasticloadbalancing.${region}.amazonaws.com`,
  `wafv2.${region}.amazonaws.com`,
  `arc-zonal-shift.${region}.amazonaws.com`,
];

/** The network of a machine, or of a whole range, by the address. Each is a /24. */
export function networkOf(address: string): Network {
  const prefix = /^\d+\.\d+\.\d+\./.exec(address)?.[0];
  const network = networks.find(({ router }) => prefix !== undefined && router.startsWith(prefix));
  if (!network)
    throw new Error(`the lab has no network with ${address}; it has ${networks.map(({ cidr }) => cidr).join(", ")}`);
  return network;
}
