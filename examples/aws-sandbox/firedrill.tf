# The role that the drill runs with, and the two files that tell firedrill about it.

# If you are logged in through a role, as with IAM Identity Center, this finds that role's full ARN.
data "aws_iam_session_context" "you" {
  arn = data.aws_caller_identity.you.arn
}

resource "aws_iam_role" "drills" {
  name = local.name
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { AWS = data.aws_iam_session_context.you.issuer_arn }
    }]
  })

  lifecycle {
    precondition {
      condition     = !endswith(data.aws_caller_identity.you.arn, ":root")
      error_message = "An account's root user can't assume a role. Use the profile of an IAM user or role."
    }
  }
}

# The template is the output of `firedrill permissions zone-loss.yaml --env sandbox.yaml --only iam --json`.
resource "aws_iam_role_policy" "drills" {
  name   = "zone-loss"
  role   = aws_iam_role.drills.name
  policy = templatefile("${path.module}/policy.json.tftpl", { region = var.region, account_id = local.account_id })
}

resource "local_file" "environment" {
  filename        = "${path.module}/sandbox.yaml"
  file_permission = "0644"
  content         = <<-END
    name: aws-sandbox
    aws:
      region: ${var.region}
      accountId: "${local.account_id}"   # any other account is refused
      profile: ${local.name}-role   # defined in aws-config
    roles:
      web: { role: ${local.name} }   # the tags that `role: web` selects
    optIn: { tags: { drills: allowed } }
    limits: { zones: 1, instances: 2 }
    traffic: { hosts: [${aws_lb.web.dns_name}], maxRate: 20/s, maxRequests: 50000 }
    requireRequests: true   # a run without --set url is refused
  END
}

locals {
  your_config = fileexists(pathexpand(var.aws_config_file)) ? file(pathexpand(var.aws_config_file)) : ""
  # The copy also ends up in the state, so it must have no keys.
  without_keys = replace(local.your_config, "/(?im)^.*aws_(access_key_id|secret_access_key|session_token|security_token).*$/", "")
}

# A profile and its source have to be in one file, so this is a copy of yours with one more profile.
resource "local_sensitive_file" "aws_config" {
  filename        = "${path.module}/aws-config"
  file_permission = "0600"
  content         = <<-END
    ${local.without_keys}

    [profile ${local.name}-role]
    role_arn = ${aws_iam_role.drills.arn}
    role_session_name = firedrill
    source_profile = ${var.profile}
    region = ${var.region}
  END
}
