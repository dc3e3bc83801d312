import assert from "node:assert/strict";
import { changeText } from "../../../../reports/forecast/change-text.ts";
import { judge, platform } from "./plans.ts";

type Values = Record<string, unknown>;

/** A value that is the address of another resource is unknown until apply, and refers to it. */
function entry(type: string, actions: string[], before: Values | null, values: Values | null, name = "this") {
  const later = Object.keys(values ?? {}).filter((key) => /\.this"$/.test(JSON.stringify(values![key])));
  const each = (value: (key: string) => unknown) => Object.fromEntries(later.map((key) => [key, value(key)]));
  return {
    address: `${type}.${name}`,
    type,
    name,
    expressions: each((key) => ({ references: [values![key]] })),
    change: {
      actions,
      before,
      after: values && { ...before, ...values, ...each(() => undefined) },
      after_unknown: each(() => true),
    },
  };
}
const create = (type: string, values: Values = {}) => entry(type, ["create"], null, values);
const destroy = (type: string, values: Values = {}) => entry(type, ["delete"], values, null);
const update = (type: string, before: Values, after: Values) => entry(type, ["update"], before, after);
const replace = (type: string, before: Values = {}, after = before) => entry(type, ["delete", "create"], before, after);
const keep = (type: string, values: Values) => entry(type, ["no-op"], values, values, "kept");

const forecastOf = (...resources: object[]) =>
  judge(resources, platform(), { configuration: { root_module: { resources } } }).change;

const policy = (Effect: string, ...Action: string[]) => ({
  policy: JSON.stringify({ Statement: { Effect, Action, Resource: "*" } }),
});
const ingress = (...cidr_blocks: string[]) => ({ ingress: [{ from_port: 443, to_port: 443, cidr_blocks }] });
const record = { zone_id: "Z1", name: "api.shop.test", type: "A" };
const release = (percent: number) => [
  replace("aws_ecs_task_definition", { arn: "web:1", container_definitions: "1" }, { container_definitions: "2" }),
  update(
    "aws_ecs_service",
    { task_definition: "web:1", deployment_minimum_healthy_percent: percent },
    { task_definition: "aws_ecs_task_definition.this" },
  ),
];

const rows: Record<string, Record<string, object | object[]>> = {
  harmless: {
    "a new stream": create("aws_kinesis_stream"),
    "a new volume of another provider": create("hcloud_volume"),
    "a new machine in any zone": create("aws_instance", { subnet_id: "local.this" }),
    "a new node group": create("aws_eks_node_group"),
    "a new bucket with its policy": [
      create("aws_s3_bucket"),
      create("aws_s3_bucket_policy", { bucket: "aws_s3_bucket.this" }),
    ],
    "a new role that is denied something": [
      create("aws_iam_role", { name: "ci" }),
      create("aws_iam_role_policy", { role: "ci", ...policy("Deny", "*") }),
    ],
    "a new grant": create("aws_iam_role_policy", policy("Allow", "sqs:*")),
    "a wider policy": update("aws_iam_policy", policy("Allow", "a"), policy("Allow", "b", "a")),
    "another peer": update("aws_security_group", ingress("a"), ingress("b", "a")),
    "a new name": create("aws_route53_record", record),
    "an alarm that notifies": create("aws_cloudwatch_metric_alarm", { alarm_actions: ["arn:aws:sns:::pager"] }),
    "a firewall rule that allows": create("google_compute_firewall", { allow: [{}] }),
    "a deleted dashboard": destroy("aws_cloudwatch_dashboard"),
    "a release on ECS": release(100),
  },
  "not-understood": {
    "a new resource of an unknown type": create("acme_switch"),
    "a provisioner": { ...create("terraform_data"), provisioners: [{}] },
    "a rule in an existing ACL": create("aws_network_acl_rule", { network_acl_id: "acl-1", rule_action: "deny" }),
    "an ACL for existing subnets": create("aws_network_acl", { subnet_ids: ["subnet-1"] }),
    "a firewall rule that denies": create("google_compute_firewall", { deny: [{}] }),
    "a new denial": create("aws_iam_role_policy", policy("Deny", "sqs:*")),
    "an attached denial": create("aws_iam_role_policy_attachment", {
      policy_arn: "arn:aws:iam::aws:policy/AWSDenyAll",
    }),
    "a narrower policy": update("aws_iam_policy", policy("Allow", "a", "b"), policy("Allow", "a")),
    "a policy that is not known yet": update("aws_iam_policy", policy("Allow", "a"), { policy: "local.this" }),
    "expiry in an existing bucket": [
      create("aws_s3_bucket", { bucket: "new" }),
      create("aws_s3_bucket_lifecycle_configuration", { bucket: "old" }),
    ],
    "a route in an existing table": create("aws_route", { route_table_id: "rtb-1" }),
    "a weighted record": create("aws_route53_record", { ...record, set_identifier: "green" }),
    "a record that hides a wildcard": [
      keep("aws_route53_record", { ...record, name: "*.shop.test" }),
      create("aws_route53_record", record),
    ],
    "IPv6 for an existing name": [
      keep("aws_route53_record", record),
      create("aws_route53_record", { ...record, type: "AAAA" }),
    ],
    "a private zone": create("aws_route53_zone", { vpc: [{ vpc_id: "vpc-1" }] }),
    "an alarm that stops a machine": create("aws_cloudwatch_metric_alarm", {
      alarm_actions: ["arn:aws:automate::ec2:stop"],
    }),
    "a security group that a controller finds": create("aws_security_group", {
      tags: { "kubernetes.io/cluster/a": "owned" },
    }),
    "an exchanged peer": update("aws_security_group", ingress("a"), ingress("b")),
    "a deleted role": destroy("aws_iam_role"),
    "logs that are left in place": destroy("aws_cloudwatch_log_group", { skip_destroy: true }),
    "a release on ECS that stops all tasks first": release(0),
  },
  "data-destroyed": {
    "a replaced file system": replace("aws_efs_file_system"),
    "a deleted key": destroy("aws_kms_key"),
    "a deleted volume that is not attached": destroy("aws_ebs_volume", { id: "vol-9" }),
    "a deleted resource group": destroy("azurerm_resource_group"),
    "a deleted bucket of another provider": destroy("digitalocean_spaces_bucket"),
  },
  "data-destroyed, not-on-platform": {
    "a deleted database that the snapshot lacks": destroy("aws_db_instance", { identifier: "other" }),
  },
  "traffic-cut": {
    "a deleted listener": destroy("aws_alb_listener"),
    "a replaced address": replace("aws_eip"),
    "a peer fewer": update("aws_security_group", ingress("a", "b"), ingress("a")),
    "an inline route fewer": update("aws_route_table", { route: [{ gateway_id: "igw-1" }] }, { route: [] }),
    "a deleted record of another provider": destroy("cloudflare_dns_record"),
  },
};

describe("what a plan does to a resource", () => {
  for (const [expected, cases] of Object.entries(rows))
    for (const [name, resources] of Object.entries(cases))
      it(`${name}: ${expected}`, () => {
        const { worse, during, unknowns } = forecastOf(...[resources].flat());
        assert.equal([...worse, ...during, ...unknowns].map(({ kind }) => kind).join(", ") || "harmless", expected);
      });

  it("is always printed, with what forces a replacement", () => {
    const queue = replace("aws_sqs_queue");
    Object.assign(queue.change, { replace_paths: [["fifo_queue"]] });
    const text = changeText(forecastOf(queue, create("acme_a"), destroy("acme_b"), replace("acme_c")));
    assert.match(text, /stored data is destroyed: aws_sqs_queue.this is replaced to change its fifo_queue/);
    assert.match(text, /acme_a.this is created[^]*acme_b.this is deleted[^]*acme_c.this is replaced/);
  });
});
