/** Flattens an object into rows such as `aws.region`, `eu-west-1`. A list of words is one row. */
export function flattened(value: unknown, path = ""): { path: string; values: readonly string[] }[] {
  if (value === undefined) return [];
  if (value === null || typeof value !== "object") return [{ path, values: [String(value)] }];
  if (Array.isArray(value) && value.every((item) => item === null || typeof item !== "object")) {
    return [{ path, values: value.length === 0 ? ["none"] : value.map(String) }];
  }
  const rows = Object.entries(value).flatMap(([key, item]) => flattened(item, path === "" ? key : `${path}.${key}`));
  return rows.length > 0 || path === "" ? rows : [{ path, values: ["none"] }];
}
