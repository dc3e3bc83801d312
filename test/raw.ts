/** Kubernetes objects of many kinds, as JSON. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Raw = any;
