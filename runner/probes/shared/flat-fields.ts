/** An object's values by path, such as `spec.ingress[0].ports[0].port`; empty lists and objects get a path too. */
export function flatFields(value: unknown, path = ""): Record<string, string> {
  if (value === undefined) return {};
  if (typeof value !== "object" || value === null) return { [path]: String(value) };
  const parts = Array.isArray(value)
    ? value.map((one, index) => flatFields(one, `${path}[${index}]`))
    : Object.entries(value).map(([key, one]) => flatFields(one, path === "" ? key : `${path}.${key}`));
  const all = Object.assign({}, ...parts) as Record<string, string>;
  return Object.keys(all).length > 0 ? all : { [path]: Array.isArray(value) ? "[]" : "{}" };
}
