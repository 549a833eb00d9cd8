/** Connects declared state to a cluster start. The rest of this folder is loaded only if something is declared. */
import type { Outcome } from "../outcome.ts";
import type { NodeAccess } from "../secure/node-access.ts";
import type { InitTarget } from "./apply-declared.ts";
import type { DeclaredState } from "./declared-state.ts";
import type { InitOptions } from "./load-declared.ts";
import type { SetHold } from "./startup-hold.ts";

/** null: nothing is declared. */
export async function declaredStateOf(options: InitOptions): Promise<Outcome<DeclaredState | null>> {
  const { topic, init, declared, stored } = options;
  if (!topic && init === undefined && !declared && !stored?.init && !stored?.topics.length && !process.env.VITRINE_INIT)
    return { ok: true, value: null };
  return (await import("./load-declared.ts")).loadDeclared(options);
}

/** Returns the reason if the state could not be created. */
export async function createDeclared(state: DeclaredState | null, target: InitTarget): Promise<string | null> {
  return state === null ? null : (await import("./apply-declared.ts")).applyDeclared(state, target);
}

/**
 * IN8: the HTTP server's `aroundReset` option. `url` is that server's own address. Resets run one after another. A
 * Connect worker or SQL server does not recover from the loss of its topics, so both are stopped until their next use.
 */
export function resetHook(
  state: DeclaredState | null,
  url: string,
  stopWorkers: () => Promise<void>,
  access: NodeAccess,
  setHold: SetHold,
) {
  let previous: Promise<unknown> = Promise.resolve();
  const target = { url, access, dataDir: null, progress: { line() {}, warn() {} } };
  return (reset: () => Promise<void>, clear?: ClearedCluster): Promise<string | null> => {
    const done = previous.then(async () => {
      if (clear !== undefined) {
        await reset();
        return createDeclared(state && seedsOf(state, clear), { ...target, isCleared: true });
      }
      if (state !== null) await setHold({ waitingFor: "a reset to finish", only: null });
      try {
        await stopWorkers();
        await reset();
        // A request during the reset may have started another worker.
        await stopWorkers();
        return await createDeclared(state, target);
      } finally {
        if (state !== null) await setHold(null);
      }
    });
    previous = done.catch(() => {});
    return done;
  };
}

/** A test may have changed what was declared (IN3). */
const asApplied = <Item>(item: Item) => ({ ...item, wasApplied: true });

interface ClearedCluster {
  hasTopic(name: string): boolean;
}

/** IN8: the seed records and SQL rows with the declarations that they need, and the topics that a test has deleted. */
function seedsOf(state: DeclaredState, cluster: ClearedCluster): DeclaredState {
  const seeded = state.topics.filter(({ name, records }) => records.length > 0 || !cluster.hasTopic(name));
  const topics = seeded.map(asApplied);
  const subjects = new Set(topics.flatMap(({ name }) => [`${name}-key`, `${name}-value`]));
  const schemas = state.schemas.filter(({ subject }) => subjects.has(subject)).map(asApplied);
  const hasRows = state.sql.some(({ kind }) => kind === "row");
  const sql = state.sql.filter(({ kind }) => hasRows && (kind === "row" || kind === "session"));
  return { topics, schemas, sql, queues: [], connectors: [], users: [], acls: [] };
}
