/** The header that carries the run id on a drill's requests, so that a rule against them affects no other traffic. */
export const markHeader = "x-firedrill-run";
