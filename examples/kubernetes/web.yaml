apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { drills: allowed }   # the opt-in: firedrill hits nothing without it
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: node:26-slim
          command: [node, --eval]
          args:
            - |
              let draining = false;
              require("node:http").createServer((request, response) => {
                if (draining) response.setHeader("connection", "close");
                response.end("hello");
              }).listen(8080);
              // Requests keep arriving until every node knows that the pod has left the Service.
              process.on("SIGTERM", () => {
                draining = true;
                setTimeout(process.exit, process.env.DRAIN_SECONDS * 1000);
              });
          env: [{ name: DRAIN_SECONDS, value: "8" }]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: web } }
