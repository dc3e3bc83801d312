apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
  labels: { drills: allowed }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout } }
    spec:
      containers:
        - name: checkout
          image: node:26-slim
          command: [node, --eval]
          args:
            - |
              const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
              require("node:http").createServer((request, response) => {
                const untilMs = usedMs() + (request.url === "/cart" ? 5 : 0);
                while (usedMs() < untilMs);
                response.end("ok");
              }).listen(8080);
              process.on("SIGTERM", () => setTimeout(process.exit, 8000));
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          # The autoscaler's target is a share of the request. The limit leaves room until new pods serve.
          resources: { requests: { cpu: 100m }, limits: { cpu: 500m } }
---
apiVersion: v1
kind: Service
metadata: { name: checkout }
spec:
  selector: { app: checkout }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: checkout }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: checkout }
  maxReplicas: 5
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } } }
