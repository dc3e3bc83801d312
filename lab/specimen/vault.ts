import type { Aws } from "../aws/index.ts";
import { web } from "../kubernetes/images.ts";
import { environmentTag, walledSubnets } from "../names.ts";
import { saysEnd, startsNow, waitsToStart } from "../roles/service.ts";
import { vault } from "../kubernetes/names.ts";

const program = "/srv/web";
const userData = `#!/bin/sh
# Role vault
cat > /run/vault <<'end of program'
${web.files[program]!}end of program
while :; do
  ${startsNow}
  PORT=${vault.port} POD_NAME=vault perl /run/vault
  ${saysEnd("vault")}
  ${waitsToStart}
done
`;

/** @param masters the id of their security group */
export async function buildVault(aws: Aws, masters: string): Promise<void> {
  const group = await aws.createSecurityGroup({
    name: vault.group,
    description: "the vault: the masters, on one port",
    vpc: vault.group,
    from: { group: masters },
    ports: [{ from: vault.port, to: vault.port }],
  });
  aws.createGroup({
    name: vault.group,
    zones: walledSubnets.map(({ zone }) => zone),
    subnets: [vault.group],
    size: walledSubnets.length,
    userData,
    tags: { environment: environmentTag, role: vault.role },
    instanceType: "t3.small",
    securityGroupIds: [group],
  });
}
