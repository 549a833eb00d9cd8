/** Engines for tests that script a few members. */
import { type Engine, LocalEngine } from "@vitrine/kafka-client/engine";

/** An embedded engine with these members. The rest of the metadata, and `call`, are missing. */
export function fakeEngine(members: object): Engine {
  return Object.assign(new LocalEngine(), members) as Engine;
}

/** Assign these to an engine to make it look like one over the network. */
export const ATTACHED = {
  kind: "attached",
  extensions: new Set(),
  history: null,
  cache: { wasHidden: () => false },
  connections: { hasOwnLogin: false, close() {} },
} satisfies Partial<Engine>;
