// The shop's servers, each with the user, command and stop signal of its official image.
import { textAt } from "../../../scratch.ts";
import type { Image } from "../../cluster/images.ts";

export const own = (file: string): string => textAt(import.meta.dirname, file);
/** For a quick start on a small machine. */
const javaOptions = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx128m -cp '/app/lib/*'";

export const serverImages = {
  traefik: {
    name: "docker.io/test/traefik:1",
    layers: [{ debian: ["libc6"], conda: ["traefik=3"] }],
    entrypoint: ["traefik"],
    config: { User: "65532" },
  },
  nginx: {
    name: "docker.io/test/nginx:1",
    shell: true,
    layers: [{ debian: ["nginx", "dash"] }],
    config: { User: "101", Cmd: ["nginx", "-e", "stderr", "-g", "daemon off;"], StopSignal: "SIGQUIT" },
  },
  express: {
    name: "docker.io/test/express:1",
    shell: true,
    programs: [process.execPath],
    layers: [
      {
        debian: ["dash"],
        files: { "app/package.json": JSON.stringify({ scripts: { start: "node src/server.mjs" } }) },
        fetch: `npm install --prefix app --ignore-scripts --no-audit --no-fund express@5 ioredis@5 npm@11
          mkdir -p usr/bin; ln -s /bin/env usr/bin/env; ln -s /app/node_modules/npm/bin/npm-cli.js usr/bin/npm`,
      },
    ],
    config: { User: "1000", WorkingDir: "/app", Cmd: ["npm", "start"] },
  },
  gunicorn: {
    name: "docker.io/test/gunicorn:1",
    shell: true,
    layers: [
      {
        debian: ["gunicorn", "python3-flask", "python3-psycopg2", "dash"],
        // Leaves the bytecode of what a start imports.
        run: "python3 -c 'import flask, psycopg2.pool, gunicorn.app.wsgiapp, gunicorn.workers.gthread, gunicorn.glogging'",
      },
    ],
    config: { User: "1000", WorkingDir: "/app/src" },
  },
  spring: {
    name: "docker.io/test/spring:1",
    shell: true,
    layers: [
      {
        debian: ["openjdk-17-jre-headless", "dash"],
        files: { "app/pom.xml": own("pom.xml"), "app/Payments.java": own("Payments.java") },
        fetch: `mkdir -p tmp usr/bin; ln -sr usr/lib/jvm/java-17-openjdk-*/bin/java usr/bin/java; cd app
          mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=lib
          javac --release 17 -cp 'lib/*' -d classes Payments.java; jar --create --file lib/payments.jar -C classes .`,
        // An archive of the classes that it loads halves the time of a start.
        run: `java -Xshare:dump
          java ${javaOptions} -XX:ArchiveClassesAtExit=/app/classes.jsa -Dspring.context.exit=onRefresh shop.Payments`,
      },
    ],
    config: {
      User: "1000",
      Cmd: [
        "java",
        ...javaOptions.replaceAll("'", "").split(" "),
        "-XX:SharedArchiveFile=/app/classes.jsa",
        "shop.Payments",
      ],
    },
  },
  pgbouncer: {
    name: "docker.io/test/pgbouncer:1",
    shell: true,
    layers: [{ debian: ["pgbouncer", "postgresql-client-15", "dash"] }],
    config: { User: "70", Cmd: ["pgbouncer", "/etc/pgbouncer/pgbouncer.ini"] },
  },
  postgres: {
    name: "docker.io/test/postgres:1",
    shell: true,
    layers: [{ debian: ["postgresql-15", "tzdata", "dash"] }],
    files: {
      "etc/passwd": "postgres:x:999:999::/tmp:/bin/sh\n",
      "bin/docker-entrypoint.sh": `#!/bin/sh -e
export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/data/pgdata
if [ ! -d $PGDATA ]; then
  initdb --no-sync --auth=trust
  echo 'host all all all trust' >>$PGDATA/pg_hba.conf
fi
exec postgres -c 'listen_addresses=*' -c unix_socket_directories=/tmp -c fsync=off -c jit=off
`,
    },
    entrypoint: ["docker-entrypoint.sh"],
    config: { User: "999", StopSignal: "SIGINT" },
  },
  redis: {
    name: "docker.io/test/redis:1",
    shell: true,
    layers: [{ debian: ["redis-server", "redis-tools", "dash"] }],
    config: { User: "999", WorkingDir: "/data", Cmd: ["redis-server", "--protected-mode", "no"] },
  },
} satisfies Record<string, Image>;
