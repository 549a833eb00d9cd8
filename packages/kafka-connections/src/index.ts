/**
 * Outgoing Kafka protocol connections: framing, request pipelining, pooling, and a network of all nodes of a cluster.
 */
export { ClientConnection, type ClientOptions } from "./client-connection.ts";
export { FrameDecoder, FrameError, type FrameMemory, FrameTooLarge } from "./frame-decoder.ts";
export { TcpPeerNetwork, type PeerNetworkOptions } from "./peer-network.ts";
export type { ConnectionError } from "./peer-node.ts";
export type { ChannelAuth, Software, TlsChoice } from "./request-channel.ts";
export { PASSWORD_MECHANISMS, type PasswordMechanism, type SaslCredentials, type TokenSource } from "./sasl-client.ts";
export { tryLogin, type LoginResult } from "./try-login.ts";
