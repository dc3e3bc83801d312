/**
 * What would break on a platform, based on what can be read from it: services, the failures that take them down, and
 * risks.
 */
export { acceptedSchema, withAccepted, type Acceptance } from "./accepted.ts";
export { mostImportant, type Claim, type ProvingRun } from "./claims.ts";
export { compareForecasts, type Comparison, type Difference } from "./compare.ts";
export type { Back, Cell, Effect } from "./effect.ts";
export type { Place, Thing } from "./failure.ts";
export type { Downfall, ServiceForecast } from "./forecast.ts";
export { exitCodeOf, type FailOn } from "./gate.ts";
export type { Mesh, WithoutMesh } from "./mesh.ts";
export { readPlatform } from "./reading/read.ts";
export { forecast, withProofs, type Forecast } from "./report.ts";
export { forecastRights } from "./rights.ts";
export { severities, type Evidence, type Proof, type Risk, type Severity } from "./risk.ts";
export { parts, snapshotSchema, type Part, type Snapshot } from "./snapshot.ts";
