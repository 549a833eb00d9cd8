/** Node's modules, without an import that a page's bundler would have to resolve. */

interface NodeModules {
  vm: { runInThisContext(code: "globalThis"): typeof globalThis };
  util: { transferableAbortController(): AbortController };
  http: { WebSocket: typeof WebSocket };
}

type GetBuiltinModule = <Id extends keyof NodeModules>(id: Id) => NodeModules[Id];

/** Undefined in a browser. `build-for-pages.ts` replaces this file in `/client.js`. */
export const nodeModule = (globalThis as { process?: { getBuiltinModule?: GetBuiltinModule } }).process
  ?.getBuiltinModule;
