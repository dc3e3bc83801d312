/** Whether a workload may hold state. No manifest proves that it doesn't, so any doubt counts. */
import { hasKind, parseRef } from "../../../core/index.ts";
import { rolloutLimits, strategyOf } from "../../../kubernetes-model/index.ts";
import { containersOf, type V1Container, type V1PodSpec } from "../../../platform/index.ts";
import type { StateSign } from "./cause.ts";
import type { Configuration } from "./configuration.ts";
import { managerOf } from "./fix.ts";

type Volume = NonNullable<V1PodSpec["volumes"]>[number];

/** Matches a whole word of a name, which may end in a version or in the `d` of a daemon. */
const anyOf = (...names: string[]): RegExp => new RegExp(`(?<![a-z])(${names.join("|")})d?(?![a-z])`, "i");

/** Programs that keep data, in memory or on disk. */
const datastores = anyOf(
  ...[
    "db",
    "database",
    "cache",
    "postgres(ql)?",
    "postgis",
    "mysql",
    "mariadb",
    "mssql",
    "mongo(db)?",
    "cockroach(db)?",
  ],
  ...[
    "redis",
    "valkey",
    "keydb",
    "dragonfly(db)?",
    "memcache",
    "hazelcast",
    "cassandra",
    "scylla(db)?",
    "couch(db|base)",
  ],
  ...["etcd", "consul", "zookeeper", "vault", "openbao", "kafka", "redpanda", "rabbitmq", "nats", "nsq", "beanstalk"],
  ...[
    "activemq",
    "mosquitto",
    "emqx",
    "(elastic|open|meili)search",
    "solr",
    "typesense",
    "qdrant",
    "weaviate",
    "milvus",
  ],
  ...["chroma(db)?", "neo4j", "clickhouse", "influx(db)?", "prometheus", "victoria-?metrics", "alertmanager", "loki"],
  ...["pushgateway", "grafana", "jaeger", "zipkin", "minio", "seaweedfs", "weed", "registry", "localstack", "keycloak"],
  ...["jenkins", "gitea", "forgejo", "wordpress", "mailhog", "mailpit", "pocketbase", "surreal(db)?"],
);
const embeddedDatabase = /sqlite|jdbc:(h2|hsqldb|derby)|\.(db|rdb|duckdb)\b(?!\.)|--data-?dir/i;
const singletons = anyOf(
  "scheduler",
  "cron",
  "(celery)?beat",
  "clock",
  "leader",
  "singleton",
  "operator",
  "controller",
  "worker",
  "consumer",
);
/** Where an `emptyDir` only makes up for a read-only root. */
const scratch = /(^|\/)\.?(te?mp|run|logs?|cache|shm)(\/|$)/;

/** Undefined if one more pod, or one in another place, is known to do no harm as far as its manifest tells. */
export function stateSignOf(configuration: Configuration): StateSign | undefined {
  const { object, ref, template, replicas, server } = configuration;
  const containers = containersOf(template);
  const names = [parseRef(ref).name, ...containers.flatMap(namesOf)];
  if (!object || managerOf(object).overwrittenBy?.kind === "operator") return "operator";
  if (names.some((name) => datastores.test(name)) || containers.some(embedsDatabase)) return "datastore";
  if (template.volumes?.some((volume) => mayHoldData(volume, containers)) || object.spec?.volumeClaimTemplates?.length)
    return "volume";
  if (hasKind(ref, "statefulset")) return "statefulset";
  if (replicas > 1) return undefined;

  // Nobody has seen two of its pods at once, and its strategy may be there to prevent that.
  const neverSurges = rolloutLimits(ref, strategyOf("deployment", { strategy: object.spec?.strategy }), 1).surge === 0;
  const holdsPort = template.hostNetwork || containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort));
  if (neverSurges || holdsPort || server?.isSticky || names.some((name) => singletons.test(name))) return "singleton";
  return !server || server.isPlainTcp ? "unknown" : undefined;
}

/** Not its options and addresses, which name what it calls. */
function namesOf({ name, image = "", command = [], args = [] }: V1Container): string[] {
  const repository = image.split("/").at(-1)!.split(/[:@]/)[0]!;
  const words = [...command, ...args].flatMap((word) => word.split(/\s+/)).filter((word) => !/^-|[=:]/.test(word));
  return [name, repository, ...words.map((word) => word.split("/").at(-1)!)];
}

function embedsDatabase({ command = [], args = [], env = [] }: V1Container): boolean {
  return [...command, ...args, ...env.map(({ value = "" }) => value)].some((text) => embeddedDatabase.test(text));
}

function mayHoldData(volume: Volume, containers: readonly V1Container[]): boolean {
  if (volume.configMap ?? volume.secret ?? volume.projected ?? volume.downwardAPI ?? volume.image) return false;
  if (!volume.emptyDir) return true;
  return containers
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .some(({ name, mountPath, readOnly }) => name === volume.name && !readOnly && !scratch.test(mountPath));
}
