variable "name" {}
variable "network" {}
variable "peers" { default = ["127.1.0.0/24", "127.1.1.0/24"] }
variable "acls" { default = 0 }

resource "aws_security_group" "this" {
  name   = var.name
  vpc_id = var.network.vpc

  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = var.peers
  }
}

resource "aws_network_acl" "this" {
  count  = var.acls
  vpc_id = var.network.vpc
}

resource "aws_network_acl_rule" "this" {
  count          = var.acls
  network_acl_id = aws_network_acl.this[count.index].id
  rule_number    = 100
  protocol       = "-1"
  rule_action    = "deny"
  cidr_block     = "127.1.9.0/24"
}
