type Environment = Readonly<Record<string, string>>;

/** Merges environments and concatenates their `LD_PRELOAD` and `NODE_OPTIONS` lists in order. */
export function joinedEnv(environments: readonly Environment[]): Environment {
  const libraries = environments.flatMap(({ LD_PRELOAD }) => LD_PRELOAD ?? []);
  const options = environments.flatMap(({ NODE_OPTIONS }) => NODE_OPTIONS ?? []);
  const joined = Object.fromEntries(environments.flatMap((each) => Object.entries(each)));
  return {
    ...joined,
    ...(libraries.length > 0 && { LD_PRELOAD: libraries.join(':') }),
    ...(options.length > 0 && { NODE_OPTIONS: options.join(' ') }),
  };
}
