/** What a fault hits or a probe watches, as far as the drill alone says. */
import type { Select } from "../../scenarios/select.ts";

export interface Involved extends Select {
  /** The name of a Service in `namespace`, or `*` for those of `owner`. */
  readonly service?: string;
  /** It may be any part of the platform, as a dependency may. */
  readonly isUnbounded?: true;
}

export interface Involving<Spec> {
  /** For `gate --change`: all that it hits or watches, if that is not simply its `select`. */
  involves?(spec: Spec): readonly Involved[];
}
