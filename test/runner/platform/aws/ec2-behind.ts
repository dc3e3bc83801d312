import * as sdk from "@aws-sdk/client-ec2";
import { ec2On, type Ec2Client } from "../../../../runner/platform/aws/ec2.ts";
import { serviceOn } from "../../../../runner/platform/aws/sdk.ts";

/** Our EC2 client on top of this SDK client. */
export function ec2Behind(client: { send(command: never): Promise<unknown> }, { isAws = true } = {}): Ec2Client {
  const service = serviceOn(client as never, { region: "eu-west-1" });
  return ec2On(sdk, { ...service, sendOnce: service.send }, isAws);
}
