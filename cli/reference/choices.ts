/** The kinds of files that have a JSON Schema. */
export const schemaKinds = ["drill", "environment", "gameday", "suite", "report"] as const;
export type SchemaKind = (typeof schemaKinds)[number];

/** What `firedrill list` lists. */
export const listable = ["faults", "probes", "drills"] as const;
export type Listable = (typeof listable)[number];
