/** The outages of `startVitrine()`. */
import { type FaultOptions, injectFault, type Send } from "./fault-injection.ts";

export interface OutageOptions {
  /** "refuse" (the default) closes the ports and their connections. "hang" leaves them open, without responses. */
  readonly mode?: "refuse" | "hang";
  /** The outage ends automatically after this time. Default: five minutes. */
  readonly durationMs?: number;
  /** Includes the port of Schema Registry. */
  readonly schemaRegistry?: boolean;
  /** Only the Kafka ports of this broker, which keeps its leaderships. */
  readonly broker?: number;
  /** "kafka" leaves out reads and writes over HTTP and WebSocket. */
  readonly via?: "kafka";
}

/** It also ends at the end of an `await using` block. */
export interface Outage extends AsyncDisposable {
  /** Resolves when clients can connect again. Further calls have no effect. */
  end(): Promise<void>;
}

export async function startOutage(send: Send, options: OutageOptions = {}): Promise<Outage> {
  if (typeof options !== "object" || options === null)
    throw new TypeError(`outage() takes options, such as { durationMs: 2000 }; got ${String(options)}`);
  const { mode = "refuse", durationMs, ...others } = options;
  const rule = { outage: mode, expiresInMs: durationMs, ...others };
  const fault = await injectFault(send, rule as FaultOptions).catch((error: Error) => {
    error.message = error.message.replaceAll("expiresInMs", "durationMs").replaceAll("/outage", "/mode");
    throw error;
  });
  const end = () => fault.remove();
  return { end, [Symbol.asyncDispose]: end };
}
