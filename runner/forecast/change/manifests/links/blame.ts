import type { Identity } from "../../../risk.ts";
import type { Edit } from "../../overlay.ts";
import type { Draft, Harm } from "../draft.ts";
import { serviceIdOf } from "./graph.ts";

export interface Blame {
  worse(identity: Identity, says: string, harm: Harm, action?: Edit["action"]): void;
  unknown(detail: string): void;
}

/**
 * Records findings about a link against those of these objects that change. If none does, it records nothing.
 *
 * @param fields the paths that bear on the link
 */
export function blame(draft: Draft, addresses: readonly string[], fields: RegExp): Blame {
  const { changes, after } = draft.links;
  const ends = [...new Set(addresses)];
  const services = ends
    .flatMap((one) => after.objects.get(one) ?? [])
    .filter(({ pods }) => pods)
    .map(serviceIdOf);
  const changed = ends
    .flatMap((one) => changes.get(one) ?? [])
    .map((change) => ({ change, path: change.paths.find((path) => fields.test(path)) }));
  const closest = changed.filter(({ change, path }) => path !== undefined || change.paths.length === 0);
  const culprits = closest.length > 0 ? closest : changed;
  return {
    worse(identity, says, harm, action) {
      if (culprits.length === 0) return;
      const causes = culprits.map(({ change, path }): Edit => {
        const source = change.sourceOf(path);
        const own = source.action ?? "update";
        const description = path === undefined ? `is ${own}d` : `changes ${path}`;
        return { source, action: action ?? own, description, services: [], resources: [] };
      });
      draft.addRisk(identity, says, harm, causes);
    },
    unknown(detail) {
      for (const { change, path } of culprits)
        draft.notesOn(change, services).unknown("undetermined", path === undefined ? [] : [path], detail);
    },
  };
}
