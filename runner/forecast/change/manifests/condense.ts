/** Most of a release's size is text that is only ever compared: dashboards, certificates, and the comments in schemas. */
import { hashOf } from "../../../core/index.ts";
import { ownAnnotations } from "../../reading/digests.ts";
import type { Category, ManifestObject } from "./shapes.ts";

/** Longer than any name, image or schedule. */
const maxLength = 512;
const digestLength = 24;

/**
 * What a forecast keeps of an object: no status, no notes of deployment tools, and digests in place of contents. The
 * kinds of a category keep their texts, which are compared with those of live objects.
 */
export function condense(object: ManifestObject, category: Category | undefined): ManifestObject {
  const { apiVersion, kind, metadata } = object;
  const isConfiguration = apiVersion === "v1" && (kind === "ConfigMap" || kind === "Secret");
  const contents = isConfiguration ? ["data", "stringData", "binaryData"].map((key) => Reflect.get(object, key)) : [];
  const kept = {
    ...object,
    metadata: {
      ...metadata,
      annotations: metadata.annotations && ownAnnotations(metadata.annotations),
      managedFields: undefined,
    },
    status: undefined,
  };
  function digested(this: unknown, key: string, value: unknown): unknown {
    if (typeof value !== "string" || value.length <= digestLength) return value;
    const isComment = kind === "CustomResourceDefinition" && key === "description";
    // The paths of routes are links.
    const isContent = contents.includes(this) || isComment || (value.length > maxLength && key !== "path");
    return isContent ? hashOf(value).slice(0, digestLength) : value;
  }
  // The copy also frees the text of the document, of which the parser's strings are parts.
  return JSON.parse(JSON.stringify(kept, category ? undefined : digested)) as ManifestObject;
}
