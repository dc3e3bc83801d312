import type * as Sdk from "@aws-sdk/client-ecs";
import type { Service, Task } from "@aws-sdk/client-ecs";
import type { EcsService, Labels, ManagedResource } from "../../core/index.ts";
import type { AwsEnvironment } from "./link.ts";
import { batchesOf, type SplitList } from "./list-limits.ts";
import { allPages, ignoring, openService, type AwsHooks, type Service as Connection } from "./sdk.ts";

/** A task with an interface of its own only reports its subnet, not its VPC. */
type ListedTask = ManagedResource & { readonly subnet: string | undefined };

type ServiceRef = Pick<EcsService, "cluster" | "name" | "hasHealthCheck">;

interface EcsServiceState {
  /** Zero if it has been deleted. */
  readonly desired: number;
  /** Where it may start tasks; empty if they use their hosts' network. */
  readonly subnets: readonly string[];
  /** Those that run, and are healthy if they have a health check. */
  readonly tasks: readonly { readonly arn: string; readonly zone: string }[];
}

/** The tasks of ECS, on Fargate or EC2. */
export async function connectEcs(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-ecs");
  return ecsClient(sdk, await openService(sdk.ECSClient, "ecs", aws, hooks));
}

export function ecsClient(sdk: typeof Sdk, { send, close }: Connection) {
  const describe = (cluster: string, arns: readonly string[], signal?: AbortSignal) =>
    describeAll(
      arns,
      "ecs tasks",
      async (tasks) => (await send(new sdk.DescribeTasksCommand({ cluster, tasks, include: ["TAGS"] }), signal)).tasks,
    );
  const describeServices = (cluster: string, names: readonly string[], signal?: AbortSignal) =>
    describeAll(
      names,
      "ecs services",
      async (services) =>
        (await send(new sdk.DescribeServicesCommand({ cluster, services, include: ["TAGS"] }), signal)).services,
    );
  const running = async (cluster: string, signal?: AbortSignal, serviceName?: string): Promise<Task[]> => {
    const arns = await allPages<string>(async (nextToken) => {
      const page = await send(new sdk.ListTasksCommand({ cluster, serviceName, nextToken }), signal);
      return [page.taskArns ?? [], page.nextToken];
    });
    return (await describe(cluster, arns, signal)).filter(
      ({ lastStatus, desiredStatus }) => lastStatus === "RUNNING" && desiredStatus === "RUNNING",
    );
  };
  const tasksOf = async (cluster: string, signal?: AbortSignal): Promise<ListedTask[]> => {
    const tasks = await running(cluster, signal);
    const [owners, hosts] = await Promise.all([
      describeServices(
        cluster,
        tasks.flatMap((task) => serviceNameOf(task) ?? []),
        signal,
      ),
      describeAll(
        tasks.flatMap((task) => task.containerInstanceArn ?? []),
        "ecs container instances",
        async (containerInstances) =>
          (await send(new sdk.DescribeContainerInstancesCommand({ cluster, containerInstances }), signal))
            .containerInstances,
      ),
    ]);
    const byArn = new Map(hosts.map((one) => [one.containerInstanceArn, one]));
    return [...Map.groupBy(tasks, serviceNameOf)].flatMap(([name, own]) => {
      const service = owners.find(({ serviceName, status }) => serviceName === name && status === "ACTIVE");
      const ecsService = service && toService(service, cluster, own);
      return own.map((task) => ({
        ...toTask(task, cluster, service),
        ecsService,
        vpc: valueOf(byArn.get(task.containerInstanceArn)?.attributes, "ecs.vpc-id"),
        host: byArn.get(task.containerInstanceArn)?.ec2InstanceId,
      }));
    });
  };
  return {
    /** The running tasks of all clusters. */
    async list(signal?: AbortSignal): Promise<ListedTask[]> {
      const clusters = await allPages<string>(async (nextToken) => {
        const page = await send(new sdk.ListClustersCommand({ nextToken }), signal);
        return [page.clusterArns ?? [], page.nextToken];
      });
      return (await Promise.all(clusters.map((arn) => tasksOf(lastPart(arn), signal)))).flat();
    },
    /** The last status of tasks, by ARN: `STOPPED`. Those that ECS doesn't know are left out. */
    async statuses(
      cluster: string,
      arns: readonly string[],
      signal?: AbortSignal,
    ): Promise<ReadonlyMap<string, string>> {
      const tasks = await describe(cluster, arns, signal);
      return new Map(tasks.map(({ taskArn = "", lastStatus = "" }) => [taskArn, lastStatus]));
    },
    /** These services now, in the same order. A service's own running count includes tasks that are about to stop. */
    async services(wanted: readonly ServiceRef[], signal?: AbortSignal): Promise<EcsServiceState[]> {
      const found = new Map<ServiceRef, EcsServiceState>();
      const clusters = [...Map.groupBy(wanted, ({ cluster }) => cluster)].map(async ([cluster, some]) => {
        const names = some.map(({ name }) => name);
        const [services, tasks = []] = await Promise.all([
          describeServices(cluster, names, signal),
          ignoring("ServiceNotFound", running(cluster, signal, names.length === 1 ? names[0] : undefined)),
        ]);
        for (const one of some) {
          const service = services.find(({ serviceName, status }) => serviceName === one.name && status === "ACTIVE");
          const own = tasks.filter((task) => serviceNameOf(task) === one.name && isHealthy(task, one.hasHealthCheck));
          found.set(one, {
            desired: service?.desiredCount ?? 0,
            subnets: service?.networkConfiguration?.awsvpcConfiguration?.subnets ?? [],
            tasks: own.map(({ taskArn = "", availabilityZone = "" }) => ({ arn: taskArn, zone: availabilityZone })),
          });
        }
      });
      await Promise.all(clusters);
      return wanted.map((one) => found.get(one)!);
    },
    /** Idempotent, so it may be retried. */
    async stop(cluster: string, task: string, reason: string, signal: AbortSignal): Promise<void> {
      await send(new sdk.StopTaskCommand({ cluster, task, reason }), signal);
    },
    close,
  };
}

async function describeAll<T>(
  ids: readonly string[],
  list: SplitList,
  read: (batch: string[]) => Promise<T[] | undefined>,
): Promise<T[]> {
  return (await Promise.all(batchesOf(list, [...new Set(ids)]).map(read))).flatMap((found) => found ?? []);
}

function serviceNameOf({ group = "" }: Task): string | undefined {
  return /^service:(.+)/.exec(group)?.[1];
}

/** The health is UNKNOWN both without a health check and before its first result. */
function isHealthy({ healthStatus }: Task, hasHealthCheck = false): boolean {
  return hasHealthCheck ? healthStatus === "HEALTHY" : healthStatus !== "UNHEALTHY";
}

function toService(
  { serviceName = "", desiredCount = 0 }: Service,
  cluster: string,
  tasks: readonly Task[],
): EcsService {
  const hasHealthCheck = tasks.some(({ healthStatus }) => healthStatus === "HEALTHY");
  const serving = tasks.filter((task) => isHealthy(task, hasHealthCheck)).length;
  return { cluster, name: serviceName, desired: desiredCount, serving, ...(hasHealthCheck && { hasHealthCheck }) };
}

function toTask(task: Task, cluster: string, service: Service | undefined): Omit<ListedTask, "vpc"> {
  const { taskArn: arn = "", availabilityZone: zone = "", attachments = [] } = task;
  const network = attachments.flatMap(({ details = [] }) => details);
  return {
    service: "ecs",
    type: "task",
    id: arn,
    arn,
    name: `${service?.serviceName ?? cluster}/${lastPart(arn).slice(0, 8)}`,
    status: isHealthy(task) ? "available" : "unhealthy",
    tags: tagsIn(task),
    subnet: valueOf(network, "subnetId"),
    address: valueOf(network, "privateIPv4Address"),
    owners: [
      { name: cluster },
      ...(service
        ? [{ name: service.serviceName ?? "", tags: tagsIn(service) }, { name: `${cluster}/${service.serviceName}` }]
        : []),
    ],
    members: [{ name: lastPart(arn), zone, isPrimary: true, isAvailable: isHealthy(task) }],
    ...(!service && { noFailover: "belongs to no service, so nothing would replace it" }),
  };
}

function tagsIn({ tags = [] }: Task | Service): Labels {
  return Object.fromEntries(tags.map(({ key = "", value = "" }) => [key, value]));
}

function valueOf(
  pairs: readonly { name?: string | undefined; value?: string | undefined }[] | undefined,
  name: string,
): string | undefined {
  return pairs?.find((one) => one.name === name)?.value;
}

function lastPart(arn: string): string {
  return arn.slice(arn.lastIndexOf("/") + 1);
}
