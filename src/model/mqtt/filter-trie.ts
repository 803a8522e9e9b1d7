/** Both collections are created on first use, because most nodes need only one of them. */
interface Node<T> {
  children: Map<string, Node<T>> | undefined;
  values: Set<T> | undefined;
}

/** Finds the values whose MQTT topic filter matches a topic name. */
export class FilterTrie<T extends { readonly filter: string }> {
  readonly #root: Node<T> = { children: undefined, values: undefined };

  get isEmpty(): boolean {
    return this.#root.children === undefined;
  }

  add(value: T): void {
    let node = this.#root;
    for (const level of value.filter.split('/')) {
      node.children ??= new Map();
      let child = node.children.get(level);
      if (child === undefined) node.children.set(level, (child = { children: undefined, values: undefined }));
      node = child;
    }
    (node.values ??= new Set()).add(value);
  }

  delete(value: T): void {
    remove(this.#root, value.filter.split('/'), 0, value);
  }

  /** Appends the matching values to `found`. Returns the number of visited nodes, which can be far greater. */
  match(name: string, found: T[]): number {
    return collect(this.#root, name, 0, found);
  }
}

/** Returns whether the node is empty afterwards. */
function remove<T>(node: Node<T>, levels: readonly string[], depth: number, value: T): boolean {
  const level = levels[depth];
  if (level === undefined) node.values?.delete(value);
  else {
    const child = node.children?.get(level);
    if (child !== undefined && remove(child, levels, depth + 1, value)) node.children?.delete(level);
  }
  if (node.values?.size === 0) node.values = undefined;
  if (node.children?.size === 0) node.children = undefined;
  return node.values === undefined && node.children === undefined;
}

/** @param start where the next level of the name starts, which is beyond its end after the last level */
function collect<T>(node: Node<T> | undefined, name: string, start: number, found: T[]): number {
  if (node === undefined) return 0;
  const { children } = node;
  const allowsWildcards = start > 0 || !name.startsWith('$');
  if (allowsWildcards) append(children?.get('#'), found);
  if (start > name.length) append(node, found);
  if (start > name.length || children === undefined) return 1;
  const slash = name.indexOf('/', start);
  const end = slash < 0 ? name.length : slash;
  const level = name.slice(start, end);
  // A message's key may contain `+`. Visiting that child twice would double the work at each level.
  const visited = level === '+' ? 1 : 1 + collect(children.get(level), name, end + 1, found);
  return allowsWildcards ? visited + collect(children.get('+'), name, end + 1, found) : visited;
}

function append<T>(node: Node<T> | undefined, found: T[]): void {
  if (node?.values !== undefined) for (const value of node.values) found.push(value);
}
