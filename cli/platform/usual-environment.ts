/** The default environment file, used if it exists: `firedrill init` writes it. */
export const usualEnvironmentFile = "environments/default.yaml";
