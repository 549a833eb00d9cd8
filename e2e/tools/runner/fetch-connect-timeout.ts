/**
 * A secured service completes its first TLS handshake only when its process has started, which may take 30 s. `fetch`
 * would give up after 10 s, and so make every such test assert the speed of the machine.
 */
const CONNECT_TIMEOUT_MS = 60_000;
const DISPATCHER = Symbol.for("undici.globalDispatcher.1");

type Agent = new (options: { connectTimeout: number }) => object;

// The undici package would replace the HTTP client with another version than users have, so this takes Node's own
// class. Node creates the default dispatcher when `fetch` is first used.
await fetch("data:,");
const { constructor } = Reflect.get(globalThis, DISPATCHER) as { constructor: Agent };
Reflect.set(globalThis, DISPATCHER, new constructor({ connectTimeout: CONNECT_TIMEOUT_MS }));
