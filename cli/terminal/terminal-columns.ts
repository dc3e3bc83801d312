/** The terminal's width; undefined without a terminal, where lines may have any length. */
export function terminalColumns({ isTTY, columns }: NodeJS.WriteStream): number | undefined {
  return isTTY && columns > 0 ? columns : undefined;
}
