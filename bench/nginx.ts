import { userInfo } from "node:os";

/** The configuration of an nginx that runs as one process in the foreground, and writes only below its prefix. */
export function nginxConfig(http: string): string {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  return `daemon off; master_process off; pid nginx.pid; user ${userInfo().username};
    events { worker_connections 16384; }
    http { ${temporary.join(" ")} ${http} }`;
}
