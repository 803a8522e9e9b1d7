/** What each folder may import besides itself; the arrows of docs/internals/architecture.md. Longest matching folder wins. */
const shared = ['src/errors', 'src/bytes', 'src/model', 'src/net', 'src/proto'];
const base = [...shared, 'src/config', 'src/metrics', 'src/lifecycle', 'src/runtime', 'src/marks'];
const raft = [...base, 'src/raft/core', 'src/raft/driver'];
const store = [...raft, 'src/commitlog'];
const gateway = [...store, 'src/store'];
const fronts = [...gateway, 'src/gateway'];
const processes = [...fronts, 'src/fronts'];
const dashboard = [...shared, 'src/config', 'src/metrics', 'src/lifecycle', 'src/runtime', 'src/client'];
const cli = [
  ...processes,
  'src/broker',
  'src/namesrv',
  'src/client',
  'src/classic-client',
  'src/local-cluster',
];
const tools = [...cli, 'src/object-store'];

export const layers: ReadonlyMap<string, readonly string[]> = new Map([
  ['src/errors', []],
  ['src/bytes', ['src/errors']],
  ['src/model', ['src/errors', 'src/bytes']],
  ['src/net', ['src/errors', 'src/bytes', 'src/model']],
  ['src/config', ['src/errors', 'src/model', 'src/net']],
  ['src/metrics', ['src/errors', 'src/net', 'src/runtime']],
  ['src/lifecycle', ['src/errors']],
  ['src/runtime', ['src/errors']],
  ['src/proto', shared],
  ['src/marks', []],
  ['web', []],
  ['src/client', shared],
  ['src/classic-client', shared],
  ['src/local-cluster', [...shared, 'src/client']],
  ['src/raft/core', ['src/errors', 'src/marks']],
  ['src/raft/driver', [...base, 'src/raft/core']],
  ['src/commitlog', raft],
  ['src/store', store],
  ['src/gateway', gateway],
  ['src/fronts', fronts],
  ['src/dashboard', dashboard],
  ['src/object-store', base],
  ['src/broker', [...processes, 'src/dashboard', 'src/object-store']],
  ['src/namesrv', [...processes, 'src/dashboard']],
  ['src/cli', tools],
  ['src/testing', cli],
  ['chaos', [...tools, 'src/cli']],
  ['chaos/mutants', ['test/runner']],
  ['test/runner', []],
  ['bench', [...tools, 'src/cli', 'chaos']],
]);

/** The layer that a path belongs to. */
export function layerOf(path: string): string | undefined {
  const matches = [...layers.keys()].filter((layer) => path.startsWith(`${layer}/`));
  return matches.sort((a, b) => b.length - a.length)[0];
}

/** Returns why `from` must not import `to`, or undefined if it may. */
export function forbiddenArrow(from: string, to: string): string | undefined {
  const source = layerOf(from);
  const target = layerOf(to);
  if (source === undefined) return `${from} belongs to no layer`;
  if (target === undefined) return `${from} imports ${to}, which belongs to no layer`;
  if (source === 'src/fronts' && isClosedToFronts(from, to)) return `the front ${from} imports ${to}`;
  if (source === target || layers.get(source)?.includes(target) === true) return undefined;
  return `${from} (${source}) imports ${to} (${target})`;
}

/** What would let a front reach the cluster without the gateway's checks. */
const belowGateway = /^src\/(raft|commitlog|store|gateway(?!\/api\.ts$))\//;

export const sharedByFronts = new Set(['grpc', 'destinations', 'transport']);

/** A front may import the shared folders and the files directly in `fronts`, but no other front. */
function isClosedToFronts(from: string, to: string): boolean {
  const frontOf = (path: string): string | undefined => /^src\/fronts\/([^/]+)\//.exec(path)?.[1];
  const [own, other] = [frontOf(from), frontOf(to)];
  return (
    belowGateway.test(to) ||
    (own !== undefined && other !== undefined && other !== own && !sharedByFronts.has(other))
  );
}

/**
 * Returns the imports between sibling folders, given the imports between files. A folder includes its subfolders. The files directly
 * in the siblings' parent do not count, because they hold both what the siblings share and what assembles them.
 */
export function siblingImports(
  files: ReadonlyMap<string, readonly string[]>,
): ReadonlyMap<string, readonly string[]> {
  const graph = new Map<string, string[]>();
  for (const [file, imports] of files) {
    const own = foldersOf(file);
    for (const other of imports.map(foldersOf)) {
      const from = own.find((folder) => !other.includes(folder));
      const to = other.find((folder) => !own.includes(folder));
      if (from !== undefined && to !== undefined) graph.set(from, [...new Set(graph.get(from)).add(to)]);
    }
  }
  return graph;
}

/** Returns the folders that contain a file, outermost first. */
function foldersOf(file: string): readonly string[] {
  return [...file.matchAll(/\//g)].map(({ index }) => file.slice(0, index));
}

/** Returns one import cycle as a path that ends where it began, or undefined if there is none. */
export function findCycle(graph: ReadonlyMap<string, readonly string[]>): readonly string[] | undefined {
  const finished = new Set<string>();
  const visit = (node: string, path: readonly string[]): readonly string[] | undefined => {
    if (path.includes(node)) return [...path.slice(path.indexOf(node)), node];
    if (finished.has(node)) return undefined;
    for (const next of graph.get(node) ?? []) {
      const cycle = visit(next, [...path, node]);
      if (cycle !== undefined) return cycle;
    }
    finished.add(node);
    return undefined;
  };
  for (const node of graph.keys()) {
    const cycle = visit(node, []);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}

const impure: readonly [RegExp, string][] = [
  [/\b(Date|performance|process|globalThis|Atomics|console|crypto)\b/, 'clock, process or console'],
  [/\bMath\.random\b/, 'random numbers'],
  [/\b(setTimeout|setInterval|setImmediate|queueMicrotask|nextTick)\b/, 'timers'],
  [/\b(Promise|async|await)\b/, 'promises'],
  [/\b(fetch|Worker|require)\b/, 'the outside world'],
];

/** Returns the impure constructs in the code of the Raft core. */
export function impurities(code: string): readonly string[] {
  const plain = withoutStrings(code);
  return impure
    .filter(([pattern]) => pattern.test(plain))
    .map(([pattern, what]) => `${what}: ${pattern.exec(plain)?.[0] ?? ''}`);
}

const simulated =
  /^src\/(raft\/driver|commitlog|store|gateway\/(forward|operations))\/|^src\/gateway\/view\/(directory|routes)\.ts$|^src\/broker\/(members|replica|storage\/(retention|space))\/|^src\/broker\/local-view\.ts$/;
/** The files that are bound to the real machine: the network, the writer thread and its owner, and the directory locks. */
const machineBound =
  /^src\/(raft\/driver\/transport\/(grpc-transport|peer-link|link|fetch-client|fetch-service)|commitlog\/(write\/(writer-thread|log-writer)|open\/(dir-lock|kernel-lock))|gateway\/forward\/(grpc-streams|service))\.ts$/;

/** Whether the file must run in a simulation, with simulated time, random numbers, disk and network. */
export function isSimulated(path: string): boolean {
  return simulated.test(path) && !machineBound.test(path);
}

const machine: readonly [RegExp, string][] = [
  [/\bDate\.now\b|\bnew Date\(\)|\bperformance\b|\bhrtime\b/, 'clock'],
  [/\b(setTimeout|setInterval|setImmediate|queueMicrotask|nextTick)\b/, 'timers'],
  [/\bimport\s*\{[^}]*\b(timeout|timer|interval|delay|\w+Time)\b[^}]*\}\s*from 'rxjs'/, 'timers'],
  [/\bMath\.random\b|\brandom(Bytes|UUID|FillSync|Int)\b/, 'random numbers'],
  [/'node:(fs|fs\/promises|timers|timers\/promises|net|worker_threads)'/, 'disk, network or threads'],
];

/** Returns the places where the code uses the machine directly instead of src/runtime. */
export function machineUses(code: string): readonly string[] {
  return machine
    .filter(([pattern]) => pattern.test(code))
    .map(([pattern, what]) => `${what}: ${pattern.exec(code)?.[0] ?? ''}`);
}

function withoutStrings(code: string): string {
  return code.replaceAll(/'(?:[^'\\\n]|\\.)*'/g, "''");
}
