/**
 * Outgoing Kafka protocol connections: framing, request pipelining, pooling, and a network of all nodes of a cluster.
 */
export { ClientConnection } from "./client-connection.ts";
export { FrameDecoder, FrameError, type FrameMemory, FrameTooLarge } from "./frame-decoder.ts";
export { type PeerNetworkOptions, TcpPeerNetwork } from "./peer-network.ts";
export type { ConnectionError } from "./peer-node.ts";
export type { ChannelAuth, Software, TlsChoice } from "./request-channel.ts";
export { PASSWORD_MECHANISMS, type PasswordMechanism, type SaslCredentials, type TokenSource } from "./sasl-client.ts";
export { tryLogin } from "./try-login.ts";
