import type { z } from "zod";
import { partsOf } from "../../../../scenarios/private-values.ts";
import { pathText, type Path } from "../../../../scenarios/yaml-tree.ts";
import { createMask, ExpectedError, masked, maskForProgram, whyNotMaskable } from "../../../core/index.ts";
import { eachValue, isCredential, shownSetting } from "../../../environment/index.ts";
import type { World } from "../../../platform/index.ts";

/**
 * The secrets in one fault's settings and states. The engine only gets references to them, such as
 * `***(settings.password)`: an undo must never write back the asterisks that a journal would have in their place.
 */
export class Secrets {
  /** As JSON, by reference. */
  readonly values: Record<string, string>;
  readonly #world: Pick<World, "mask">;
  readonly #ofVariables: World["mask"];
  readonly #own = createMask();

  constructor(world: Pick<World, "mask" | "variables">, known: Readonly<Record<string, string>> = {}) {
    this.#world = world;
    this.#ofVariables = maskForProgram([], world.variables);
    this.values = {};
    for (const [reference, json] of Object.entries(known)) this.#keep(reference, JSON.parse(json));
  }

  #keep(reference: string, value: unknown): string {
    this.values[reference] = JSON.stringify(value);
    for (const text of [String(value), ...partsOf(String(value))])
      if (whyNotMaskable(text) === undefined) this.#own.add(text, { of: reference });
    return reference;
  }

  /** For a message of the plugin. */
  text(text: string): string {
    return this.#ofVariables.text(this.#world.mask.text(this.#own.text(text)));
  }

  /**
   * They are part of a plan's hash, which must not depend on who plans.
   *
   * @param schema that of the fault's kind; none for settings that another system checks
   */
  sealSettings<T>(settings: T, schema?: z.ZodType): T {
    return this.#seal(
      settings,
      "settings",
      this.#world.mask,
      (path, value) => shownSetting(path, value, schema) !== value,
    );
  }

  /** What a plugin has read from the platform stays readable, so that any machine can restore it. */
  seal<T>(data: T, name: string): T {
    return this.#seal(data, name, this, isCredential);
  }

  #seal<T>(
    data: T,
    name: string,
    mask: Pick<World["mask"], "text">,
    isPrivate: (path: Path, value: unknown) => boolean,
  ): T {
    const sealed = eachValue(data, (value, path) => {
      if (typeof value !== "string" && typeof value !== "number") return value;
      const isSecret = isPrivate(path, value) || mask.text(String(value)) !== String(value);
      return isSecret
        ? this.#keep(`${masked}(${[name, ...(path.length > 0 ? [pathText(path)] : [])].join(".")})`, value)
        : value;
    });
    this.requirePublic(sealed, `a key of ${name}`);
    return sealed as T;
  }

  requirePublic(data: unknown, what: string): void {
    if (this.#world.mask.data(data) !== data)
      throw new ExpectedError(`${what} contains a secret, so the journal couldn't record it for the undo`);
  }

  /** @throws if one of them isn't known here */
  open<T>(data: T): T {
    return eachValue(data, (value) => {
      if (typeof value !== "string" || !value.startsWith(`${masked}(`)) return value;
      if (this.values[value] !== undefined) return JSON.parse(this.values[value]);
      throw new ExpectedError(
        `the secret ${value} is only kept for the user and on the machine that ran the drill; recover it there`,
      );
    }) as T;
  }
}
