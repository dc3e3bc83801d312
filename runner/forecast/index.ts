/**
 * What would break on a platform, based on what can be read from it: services, the failures that take them down, and
 * risks.
 */
export { mostImportant, type Claim, type ProvingRun } from "./claims.ts";
export { compareForecasts, exitCodeOf, type Comparison, type Difference, type FailOn } from "./compare.ts";
export type { Back, Cell, Effect } from "./effect.ts";
export type { Downfall, ServiceForecast } from "./forecast.ts";
export type { Mesh, WithoutMesh } from "./mesh.ts";
export type { Place, Thing } from "./places.ts";
export { forecastRights, readPlatform } from "./reading/read.ts";
export { acceptedSchema, forecast, withAccepted, withProofs, type Acceptance, type Forecast } from "./report.ts";
export { severities, type Evidence, type Proof, type Risk, type Severity } from "./risk.ts";
export { parts, snapshotSchema, type Part, type Snapshot } from "./snapshot.ts";
