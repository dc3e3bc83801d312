/**
 * Finds out which resource an id that is unknown until apply will belong to. A plan lists what each expression refers
 * to, but neither the expression nor any locals, so only plain cases are resolved. A list is assumed to hold every
 * resource that it names, even if `slice` drops some. A list from a local, a condition or a splat stays unknown.
 */
import { indexBy } from "../finding.ts";
import { at, fieldsOf, listOf, textOf, textsOf, type Fields, type Resource } from "./plan.ts";

const key = String.raw`\[(?:\d+|"(?:[^"\\]|\\.)*")\]`;
const lastCall = new RegExp(String.raw`(?:^|\.)module\.([\w-]+)(?:${key})?$`);
const moduleOutput = new RegExp(String.raw`^(module\.[\w-]+(?:${key})?)\.([\w-]+)(.*)`);
const resourceReference = new RegExp(String.raw`^([a-z\d]+_\w+\.[\w-]+)(${key})?`);

/** What an expression draws on. */
interface Origins {
  readonly resources: Resource[];
  /** Something may select among them: an index, a condition, a function over all instances. */
  selects: boolean;
  /** It also draws on something that can't be followed. */
  isOpaque: boolean;
}

export interface References {
  readonly hasConfiguration: boolean;
  /** The resources of a type that have this name or ARN, before or after the change. */
  named(type: string, name: string): readonly Resource[];
  /** Whether the configuration sets this attribute; true if the plan doesn't show that. */
  isConfigured(resource: Resource, attribute: string): boolean;
  hasProvisioners(resource: Resource): boolean;
  /** The resources of a type whose ids make up an unknown list; undefined if that is uncertain. */
  all(resource: Resource, attribute: string, type: string): readonly Resource[] | undefined;
  /** The new resources of a type, one of which an unknown id belongs to; empty if that is uncertain. */
  candidates(resource: Resource, attribute: string, type: string): readonly Resource[];
}

export const isNew = ({ action }: Resource): boolean => action === "create" || action === "replace";
const inModule = (module: string, name: string): string => (module === "" ? name : `${module}.${name}`);
const blockOf = ({ module, type, name }: Resource): string => inModule(module, `${type}.${name}`);
const withoutAlias = (address: string): string => address.replace(/^aws_alb/, "aws_lb");

const nameKey = (type: string, name: unknown): string => `${type} ${textOf(name).replace(/\.$/, "")}`;
const namesOf = ({ type, before, after }: Resource): string[] =>
  [before, after].flatMap(({ name, bucket, fqdn, arn }) =>
    [name, bucket, fqdn, arn].filter(Boolean).map((one) => nameKey(type, one)),
  );

function cached<K, V>(cache: Map<K, V>, id: K, compute: () => V): V {
  if (!cache.has(id)) cache.set(id, compute());
  return cache.get(id)!;
}

export function referencesOf(plan: Fields, resources: readonly Resource[]): References {
  let instances: Map<string, Resource[]> | undefined;
  let byName: Map<string, Resource[]> | undefined;
  const modules = new Map<string, Fields>();
  const blocks = new Map<Fields, Map<string, Fields>>();
  const configurations = new Map<Resource, Fields | undefined>();
  const origins = new Map<string, Origins & { readonly created: Resource[]; readonly isStatic: boolean }>();

  function callOf(module: string): { parent: string; call: Fields } {
    const match = lastCall.exec(module);
    const parent = module.slice(0, match?.index ?? 0);
    return { parent, call: fieldsOf(match && fieldsOf(moduleAt(parent).module_calls)[match[1]!]) };
  }

  function moduleAt(module: string): Fields {
    return cached(modules, module, () =>
      fieldsOf(module === "" ? at(plan, "configuration.root_module") : callOf(module).call.module),
    );
  }

  const configurationOf = (resource: Resource) => cached(configurations, resource, () => findConfiguration(resource));

  function findConfiguration({ module, type, name }: Resource): Fields | undefined {
    const own = moduleAt(module);
    const byAddress = () =>
      new Map(
        listOf(own.resources)
          .map(fieldsOf)
          .map((one) => [withoutAlias(textOf(one.address)), one]),
      );
    return cached(blocks, own, byAddress).get(`${type}.${name}`);
  }

  /** @param block the resource or module call that has the expression */
  function follow(expression: unknown, module: string, block: Fields, found: Origins): void {
    const listed = textsOf(fieldsOf(expression).references);
    if (listed.length === 0) found.selects = true;
    // Each reference is followed by its own prefixes.
    const references = listed.filter(
      (one, index) => ![".", "["].some((next) => listed[index - 1]?.startsWith(one + next)),
    );
    for (const reference of references) {
      const variable = /^var\.([\w-]+)(.*)/.exec(reference);
      const output = moduleOutput.exec(reference);
      const resource = resourceReference.exec(reference);
      if (resource) {
        instances ??= Map.groupBy(
          resources.filter(({ action, isDeposed }) => action !== "delete" && !isDeposed),
          blockOf,
        );
        const own = (instances.get(inModule(module, withoutAlias(resource[1]!))) ?? []).filter(({ address }) =>
          address.endsWith(resource[2] ?? ""),
        );
        found.resources.push(...own);
        found.selects ||= own.length !== 1;
      } else if (variable && module !== "") {
        const { parent, call } = callOf(module);
        found.selects ||= variable[2] !== "";
        follow(fieldsOf(call.expressions)[variable[1]!], parent, call, found);
      } else if (output) {
        const child = inModule(module, output[1]!);
        found.selects ||= output[3] !== "";
        follow(at(moduleAt(child), `outputs.${output[2]}.expression`), child, {}, found);
      } else if (reference.startsWith("each.value")) {
        found.selects = true;
        follow(block.for_each_expression, module, {}, found);
      } else if (variable || reference === "count.index" || reference === "each.key") found.selects = true;
      else found.isOpaque = true;
    }
  }

  const originsOf = (resource: Resource, attribute: string, type: string) =>
    cached(origins, `${blockOf(resource)} ${attribute} ${type}`, () => {
      const found: Origins = { resources: [], selects: false, isOpaque: false };
      const block = configurationOf(resource) ?? {};
      follow(fieldsOf(block.expressions)[attribute], resource.module, block, found);
      const own =
        found.isOpaque || found.resources.some((one) => one.type !== type) ? [] : [...new Set(found.resources)];
      return {
        ...found,
        resources: own,
        created: own.filter(isNew),
        isStatic: !found.isOpaque && found.resources.length === 0,
      };
    });

  return {
    hasConfiguration: plan.configuration !== undefined,
    named: (type, name) => (byName ??= indexBy(resources, namesOf)).get(nameKey(type, name)) ?? [],
    isConfigured(resource, attribute) {
      const block = configurationOf(resource);
      if (!block) return true;
      const expression = fieldsOf(block.expressions)[attribute];
      if (expression === undefined) return false;
      // Modules pass null to leave a value to AWS. A variable alone can't make it unknown in any other way.
      return (
        Array.isArray(expression) || resource.after[attribute] != null || !originsOf(resource, attribute, "").isStatic
      );
    },
    hasProvisioners: (resource) => listOf(configurationOf(resource)?.provisioners).length > 0,
    all(resource, attribute, type) {
      const found = originsOf(resource, attribute, type);
      return found.created.length > 0 && !found.selects ? found.resources : undefined;
    },
    candidates: (resource, attribute, type) => originsOf(resource, attribute, type).created,
  };
}
