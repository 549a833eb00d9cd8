/** Checks credentials by authenticating on a new connection. Brokers do not close open connections on revocation. */
import type { ConnectionError } from "./peer-node.ts";
import { type ChannelOptions, RequestChannel, UNSUPPORTED_MECHANISM } from "./request-channel.ts";

/** "unsupported": the listener does not offer the mechanism. "unreachable": no broker responded. */
export type LoginResult =
  | { readonly outcome: "accepted" }
  | { readonly outcome: "rejected" | "unsupported" | "unreachable"; readonly error: ConnectionError };

type Address = Pick<ChannelOptions, "host" | "port">;
type LoginOptions = Pick<ChannelOptions, "auth" | "tls" | "clientId" | "connectTimeoutMs">;

/** A frozen broker accepts connections and stays silent, so the next broker is tried in parallel after this time. */
const STAGGER_MS = 500;
const FRAME_BYTES_MAX = 512 * 1024;

/** The first broker that responds decides. `brokers` must not be empty. */
export function tryLogin(brokers: readonly Address[], options: LoginOptions): Promise<LoginResult> {
  const { promise, resolve } = Promise.withResolvers<LoginResult>();
  const channels: RequestChannel[] = [];
  let timer: NodeJS.Timeout | undefined;
  const finish = (result: LoginResult) => {
    clearTimeout(timer);
    resolve(result);
    for (const channel of channels) channel.end();
  };
  const tryNext = () => {
    clearTimeout(timer);
    const broker = brokers[channels.length];
    if (broker === undefined) return;
    const { host, port } = broker;
    timer = setTimeout(tryNext, STAGGER_MS);
    const onEnd: ChannelOptions["onEnd"] = (end, detail) => {
      if (end === "ended") return;
      const error = { host, port, end, detail };
      if (end === "auth")
        return finish({ outcome: detail.startsWith(UNSUPPORTED_MECHANISM) ? "unsupported" : "rejected", error });
      tryNext();
      if (channels.every((channel) => channel.hasEnded)) finish({ outcome: "unreachable", error });
    };
    const onOpen = () => finish({ outcome: "accepted" });
    channels.push(new RequestChannel({ ...options, host, port, frameBytesMax: FRAME_BYTES_MAX, onOpen, onEnd }));
  };
  tryNext();
  return promise;
}
