/** A broker's TCP listeners for the Kafka protocol. */
export { listen, type Listener, type ListenerOptions } from "./listener.ts";
export { DEFAULT_LIMITS, type ListenerLimits, type ReplyBody, type RequestHandler } from "./types.ts";
