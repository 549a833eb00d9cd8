/** A broker's TCP listeners for the Kafka protocol. */
export { listen, type Listener, type ListenerOptions } from "./listener.ts";
export type { ReplyBody } from "./types.ts";
export { clientSecurity } from "./security/client-security.ts";
export { clusterSecurity, type LoginGuard } from "./security/cluster-security.ts";
export type { ListenerSecurity, ListenerTls, SaslAuthenticator } from "./security/listener-security.ts";
export { userAuthenticator } from "./security/user-authenticator.ts";
