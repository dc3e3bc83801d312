import { documentsIn } from "../../../../runner/forecast/change/manifests/documents.ts";
import { parseDocument, type Manifest } from "../../../../runner/forecast/change/manifests/parse.ts";

export const manifestsIn = (text: string, file = "all.yaml"): Manifest[] =>
  [...documentsIn(text)].flatMap((document) => parseDocument(file, document));

export function deployment(name: string, replicas: number, namespace = "bank"): string {
  return `---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}${namespace && `, namespace: ${namespace}`} }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - { name: app, image: app, readinessProbe: { tcpSocket: { port: 80 } } }
`;
}

/** Only for what doesn't depend on a plan's details; the tests of the overlay have real plans. */
export function planOf(type: string, before: object = {}, after = before) {
  const change = { actions: ["delete", "create"], before, after };
  return {
    format_version: "1.2",
    resource_changes: [{ address: `${type}.this`, mode: "managed", type, name: "this", change }],
  };
}
