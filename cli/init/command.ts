import { command, usualEnvironmentFile, yes } from "../options.ts";

export const init = command({
  takes: "[file]",
  help: `read a platform, and write its environment file: ${usualEnvironmentFile}, which is used when no other is named; touches nothing else`,
  options: {
    url: { value: "<url>", help: "a web service for firedrill during to watch", repeats: true },
    etcd: { value: "<address>", help: "any member of an etcd cluster", repeats: true },
    kafka: { value: "<address>", help: "any broker of a Kafka cluster", repeats: true },
    nats: { value: "<address>", help: "each server of a NATS cluster", repeats: true },
    topic: { value: "<name>", help: "a topic or subject that drills may publish to", repeats: true },
    sasl: {
      value: "<mechanism>",
      help: "how to log in to Kafka, with KAFKA_USERNAME and KAFKA_PASSWORD",
      choices: ["plain", "scram-sha-256", "scram-sha-512", "aws-iam"],
    },
    tls: { help: "connect to the brokers over TLS, with the system's CAs" },
    plaintext: { help: "log in to the brokers without TLS", conflicts: ["tls"] },
    cacert: { value: "<file>", help: "the CA of etcd's certificates, as for etcdctl, or else of the brokers'" },
    cert: { value: "<file>", help: "the client certificate" },
    key: { value: "<file>", help: "its private key" },
    ssh: {
      value: "[login]",
      help: "how to log in to its machines, such as drills@; not needed when they all run on this machine",
    },
    kubeconfig: { value: "[file]", help: "a Kubernetes cluster, by default the one that kubectl uses" },
    context: { value: "<name>", help: "the context of the kubeconfig, if it has several" },
    namespace: {
      value: "<name>",
      help: "where drills may hit pods; rights there are enough. By default all that have workloads, or the context's if they can't be listed",
      repeats: true,
    },
    aws: { value: "[profile]", help: "an AWS account, by its AWS CLI profile" },
    region: { value: "<region>", help: "the AWS region; by default the profile's" },
    vpc: { value: "<id>", help: "narrow a large AWS account to this VPC", repeats: true },
    tag: { value: "<key=value>", help: "narrow a large AWS account to what has this tag", repeats: true },
    name: { value: "<name>", help: "the name of the environment" },
  },
  action: async (options, file?: string): Promise<number> => (await import("./init.ts")).initCommand(file, options),
});

export const trust = command({
  takes: "[file]",
  help: `agree to the programs that an environment file runs and the secrets it sends, so that it needs no --env; by default ${usualEnvironmentFile}`,
  options: { revoke: { help: "revoke everything you have agreed to for this file" }, yes },
  action: async (options, file: string = usualEnvironmentFile) =>
    (await import("./trust.ts")).trustCommand(file, options),
});
