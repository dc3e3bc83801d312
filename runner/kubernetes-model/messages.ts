/** What controllers and the API server put before the reason for which they created no pod. */
const preamble =
  /^(?:Error creating: |create Pod \S+ in StatefulSet \S+ failed error: |Internal error occurred: |pods? "[^"]*" is forbidden: )+/i;

/** The part of a message that says why a pod was refused. Of a failed call to a webhook, its address is left out. */
export function withoutPreamble(message: string): string {
  return message.replace(preamble, "").replace(/failed to call webhook: Post "[^"]*": /, "… ");
}
