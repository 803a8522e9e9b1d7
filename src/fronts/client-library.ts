const libraries: ReadonlyMap<string, string> = new Map([
  ['JAVA', 'Java'],
  ['GO', 'Go'],
  ['GOLANG', 'Go'],
  // The official Node.js client reports its language as "HTTP".
  ['HTTP', 'Node.js'],
  ['NODE_JS', 'Node.js'],
  ['PYTHON', 'Python'],
  ['RUST', 'Rust'],
  ['CPP', 'C++'],
  ['DOTNET', '.NET'],
  ['DOT_NET', '.NET'],
  ['OTHER', ''],
]);

/** Returns the usual name of the language that a RocketMQ client reports. */
export function libraryOf(language: string): string {
  return libraries.get(language) ?? language;
}
