export const kubePrograms = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;
export type KubeProgram = (typeof kubePrograms)[number];

export interface KubeAssets {
  /** Outside of the lab. */
  readonly folder: string;
  readonly version: string;
}

/** The 33 of `v1.33.1`; NaN if it isn't a Kubernetes 1 version. */
export const minorOf = (version: string): number => Number(/^v1\.(\d+)\.[\w.+-]+$/.exec(version)?.[1] ?? NaN);

export const oldestMinor = 26;

/** The newest whose API server leaves the WebSocket of an exec as it is, which is all that the lab's kubelets take. */
export const newestForExec = 37;

/** What doesn't work with a release, and what to do about it; undefined if everything works. */
export function missingWith({ version }: KubeAssets): string | undefined {
  if (minorOf(version) <= newestForExec) return undefined;
  return `with Kubernetes ${version}, commands in containers fail here (kubectl exec, the faults container-signal and daemon-stop): for these give --kube-assets a release up to 1.${newestForExec}`;
}
