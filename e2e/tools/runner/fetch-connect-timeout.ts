/**
 * A secured service completes its first TLS handshake only when its process has started, which may take 30 s. `fetch`
 * would give up after 10 s, and so make every such test assert the speed of the machine.
 */
import { Agent, setGlobalDispatcher } from "undici";

const CONNECT_TIMEOUT_MS = 60_000;

setGlobalDispatcher(new Agent({ connectTimeout: CONNECT_TIMEOUT_MS }));
