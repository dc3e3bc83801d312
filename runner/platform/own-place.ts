/** Where the harness itself runs, if it is a pod, according to the downward API. Undefined: not provided. */
export interface OwnPlace {
  readonly pod?: string | undefined;
  readonly namespace?: string | undefined;
  readonly node?: string | undefined;
  readonly zone?: string | undefined;
}
