import type { Actions } from "../protocol/action.ts";
import { balancerActions } from "./balancers.ts";
import { listenerActions } from "./listeners.ts";
import { balancingTagActions } from "./tags.ts";
import { targetGroupActions } from "./target-groups.ts";
import { targetActions } from "./targets.ts";

export const loadBalancingActions: Actions = {
  ...balancerActions,
  ...listenerActions,
  ...targetGroupActions,
  ...targetActions,
  ...balancingTagActions,
};
