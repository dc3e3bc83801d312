/** An error as the AWS SDK throws it. */
export function awsError(code: string, message: string): Error {
  return Object.assign(new Error(message), { name: code });
}

export function found<T>(things: ReadonlyMap<string, T>, id: string, code = "ResourceNotFoundException"): T {
  const thing = things.get(id);
  if (thing === undefined) throw awsError(code, `${id} does not exist`);
  return thing;
}
