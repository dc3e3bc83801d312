/** What is known about resources from their type alone. A type that is in none of these lists is never harmless. */
import { names } from "./step.ts";

function types(byProvider: Readonly<Record<string, string>>): ReadonlySet<string> {
  return new Set(
    Object.entries(byProvider).flatMap(([provider, list]) => names(list).map((one) => `${provider}_${one}`)),
  );
}

const stores = types({
  aws: `s3_bucket s3_directory_bucket glacier_vault dynamodb_table ebs_volume ebs_snapshot efs_file_system
    fsx_lustre_file_system fsx_ontap_file_system fsx_openzfs_file_system fsx_windows_file_system db_instance db_snapshot
    db_cluster_snapshot rds_cluster docdb_cluster neptune_cluster redshift_cluster redshiftserverless_namespace
    elasticache_cluster elasticache_replication_group elasticache_serverless_cache memorydb_cluster opensearch_domain
    elasticsearch_domain keyspaces_table timestreamwrite_table sqs_queue kinesis_stream msk_cluster msk_serverless_cluster
    mq_broker ecr_repository codecommit_repository codeartifact_repository cloudwatch_log_group prometheus_workspace
    backup_vault kms_key secretsmanager_secret cognito_user_pool eks_cluster`,
  google: `sql_database_instance spanner_instance spanner_database bigtable_instance bigtable_table bigquery_dataset
    bigquery_table firestore_database alloydb_cluster redis_instance filestore_instance compute_region_disk
    pubsub_subscription artifact_registry_repository kms_crypto_key secret_manager_secret container_cluster project`,
  azurerm: `storage_account storage_container storage_share storage_table mssql_server mssql_database
    postgresql_flexible_server postgresql_flexible_server_database mysql_flexible_server mysql_flexible_database
    cosmosdb_account cosmosdb_sql_database cosmosdb_sql_container redis_cache servicebus_namespace servicebus_queue eventhub
    container_registry key_vault log_analytics_workspace kubernetes_cluster resource_group`,
  kubernetes: "namespace namespace_v1 persistent_volume_claim persistent_volume_claim_v1",
  kafka: "topic",
  mongodbatlas: "cluster advanced_cluster",
  github: "repository",
});

/** Most providers use the same words: `hcloud_volume`, `google_storage_bucket`, `postgresql_database`. */
const storeName =
  /^[a-z\d]+_((storage|object|objectstorage|spaces|r2|s3|block|blockstorage|compute|managed|sql)_)*(bucket|volume|disk|queue|database(_cluster)?)(_v\d)?$/;

export const holdsData = (type: string): boolean => stores.has(type) || storeName.test(type);

/** They carry traffic, but a new one takes none from anything else. Security groups can only allow. */
const endpoints = types({
  aws: `vpc nat_gateway internet_gateway egress_only_internet_gateway eip ec2_transit_gateway vpn_gateway lb elb lb_listener
    security_group_rule vpc_security_group_ingress_rule vpc_security_group_egress_rule route53_zone cloudfront_distribution
    globalaccelerator_accelerator api_gateway_rest_api api_gateway_stage api_gateway_domain_name apigatewayv2_api
    apigatewayv2_stage apigatewayv2_domain_name lambda_function lambda_alias lambda_function_url apprunner_service ecs_service
    db_proxy efs_mount_target sns_topic`,
  google: `compute_network compute_subnetwork compute_router compute_address compute_global_address compute_backend_service
    compute_url_map compute_target_http_proxy compute_target_https_proxy compute_forwarding_rule
    compute_global_forwarding_rule cloud_run_service cloud_run_v2_service pubsub_topic`,
  azurerm: `virtual_network subnet public_ip nat_gateway lb application_gateway firewall virtual_hub virtual_wan dns_zone
    private_dns_zone linux_web_app windows_web_app`,
});

/** They carry traffic, and a new one may divert or block some. */
const paths = types({
  aws: `route_table_association eip_association internet_gateway_attachment vpc_endpoint vpc_peering_connection vpn_connection
    dx_connection ec2_transit_gateway_route ec2_transit_gateway_vpc_attachment route53_record route53_zone_association
    lb_listener_rule api_gateway_base_path_mapping apigatewayv2_api_mapping apigatewayv2_route lambda_event_source_mapping
    sns_topic_subscription`,
  google: "compute_router_nat compute_network_peering compute_vpn_tunnel dns_managed_zone",
  azurerm: "lb_rule virtual_network_peering virtual_network_gateway private_endpoint subnet_nat_gateway_association",
  cloudflare: "zone",
  kubernetes: "service service_v1 ingress ingress_v1",
});

const pathName =
  /^[a-z\d]+_(((private_)?dns_(\w+_)?)?record(_?set)?|((compute|network)_)?route|load_?balancer)(_v\d)?$/;

export const carriesTraffic = (type: string): boolean => endpoints.has(type) || paths.has(type) || pathName.test(type);

/** They do nothing until something refers to them, which is a change of its own. */
const definitions = types({
  aws: `iam_role iam_policy iam_user iam_group iam_instance_profile iam_openid_connect_provider key_pair kms_alias
    acm_certificate acm_certificate_validation security_group route_table network_acl ec2_managed_prefix_list placement_group
    db_subnet_group db_parameter_group db_option_group rds_cluster_parameter_group elasticache_subnet_group
    elasticache_parameter_group ecs_cluster ecs_task_definition lambda_layer_version lambda_permission sfn_state_machine
    ssm_parameter cloudwatch_metric_alarm cloudwatch_composite_alarm cloudwatch_log_metric_filter cloudwatch_log_stream
    cloudwatch_event_bus cloudwatch_event_rule flow_log route53_health_check wafv2_web_acl wafv2_ip_set cloudfront_cache_policy
    cloudfront_origin_access_control efs_access_point backup_plan codebuild_project athena_workgroup glue_catalog_database`,
  google: `service_account project_iam_member project_iam_custom_role storage_bucket_iam_member kms_key_ring
    compute_health_check compute_instance_template monitoring_alert_policy logging_metric`,
  azurerm:
    "user_assigned_identity role_assignment network_security_group route_table service_plan application_insights",
  random: "id string password pet integer uuid bytes shuffle",
  tls: "private_key cert_request self_signed_cert locally_signed_cert",
  time: "static offset rotating",
});

export const standsAlone = (type: string): boolean => holdsData(type) || endpoints.has(type) || definitions.has(type);

/** They exist only in the state, and act only through their provisioners. */
export const placeholders = types({ null: "resource", terraform: "data", time: "sleep" });

/** Only people use them. */
export const displays = types({
  aws: "cloudwatch_dashboard cloudwatch_query_definition athena_named_query",
  google: "monitoring_dashboard",
  azurerm: "portal_dashboard",
  grafana: "dashboard",
  datadog: "dashboard dashboard_json",
});

/** Resources that act on another one, and the attribute that names it. */
export const parents: readonly (readonly [child: RegExp, attribute: string, parent: string])[] = [
  [/^aws_s3_(bucket_\w+|object)$/, "bucket", "aws_s3_bucket"],
  [/^aws_sqs_queue_\w+$/, "queue_url", "aws_sqs_queue"],
  [/^aws_sns_topic_policy$/, "arn", "aws_sns_topic"],
  [/^aws_sns_topic_subscription$/, "topic_arn", "aws_sns_topic"],
  [/^aws_ecr_(lifecycle|repository)_policy$/, "repository", "aws_ecr_repository"],
  [/^aws_secretsmanager_secret_version$/, "secret_id", "aws_secretsmanager_secret"],
  [/^aws_iam_role_policy(_attachment)?$/, "role", "aws_iam_role"],
  [/^aws_iam_user_policy(_attachment)?$/, "user", "aws_iam_user"],
  [/^aws_route$/, "route_table_id", "aws_route_table"],
  [/^aws_(route_table|network_acl)_association$/, "subnet_id", "aws_subnet"],
  [/^aws_network_acl_rule$/, "network_acl_id", "aws_network_acl"],
  [/^aws_(vpc_endpoint|network_acl)$/, "vpc_id", "aws_vpc"],
  [/^aws_eip$/, "instance", "aws_instance"],
  [/^aws_route53_record$/, "zone_id", "aws_route53_zone"],
  [/^aws_lb_listener_(rule|certificate)$/, "listener_arn", "aws_lb_listener"],
  [/^aws_autoscaling_(policy|schedule|lifecycle_hook)$/, "autoscaling_group_name", "aws_autoscaling_group"],
  [/^aws_lambda_event_source_mapping$/, "event_source_arn", "aws_sqs_queue"],
  [/^aws_api_gateway_(resource|deployment|(method|integration)\w*)$/, "rest_api_id", "aws_api_gateway_rest_api"],
  [/^aws_apigatewayv2_(route|integration|authorizer)$/, "api_id", "aws_apigatewayv2_api"],
  [/^google_storage_bucket_\w+$/, "bucket", "google_storage_bucket"],
  [/^google_compute_(firewall|route)$/, "network", "google_compute_network"],
];

/** With one of these attributes, a new resource that would stand alone takes over something that exists. */
export const takeovers: ReadonlyMap<string, readonly string[]> = new Map([
  ["aws_eip", names("instance network_interface")],
  ["aws_network_acl", ["subnet_ids"]],
  ["aws_route53_zone", ["vpc"]],
  ["aws_route53_record", names("allow_overwrite set_identifier")],
  ["aws_ssm_parameter", ["overwrite"]],
  ["aws_ecs_service", names("load_balancer service_registries service_connect_configuration")],
  ["aws_cloudfront_distribution", ["aliases"]],
]);

/** Settings that only concern what is recorded or protected, and new code, which is taken to work as a new image is. */
export const harmlessSettings: ReadonlyMap<string, readonly string[]> = new Map([
  ["aws_cloudwatch_log_group", ["retention_in_days"]],
  ["aws_cloudwatch_metric_alarm", ["alarm_description"]],
  ["aws_route53_record", ["ttl"]],
  ["aws_route53_zone", ["comment"]],
  ["aws_s3_bucket", ["force_destroy"]],
  ["aws_dynamodb_table", ["deletion_protection_enabled"]],
  ["aws_ecr_repository", names("image_scanning_configuration force_delete")],
  ["aws_kms_key", names("enable_key_rotation rotation_period_in_days")],
  [
    "aws_lambda_function",
    names(`filename source_code_hash source_code_size code_sha256 s3_key s3_object_version image_uri last_modified version
      qualified_arn qualified_invoke_arn`),
  ],
]);
