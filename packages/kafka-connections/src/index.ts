/** Connections to Kafka's protocol on TCP: frames, requests without waiting for each other, lanes, and the way to every node of a cluster. */
export { ClientConnection, type ClientOptions } from "./client-connection.ts";
export { FrameCutter, FrameError, type FrameMemory, FrameTooLarge } from "./frame-cutter.ts";
export type { Logger } from "./logger.ts";
export { TcpPeerNetwork, type PeerNetworkOptions } from "./peer-network.ts";
export type { ConnectionTrouble } from "./peer-node.ts";
export type { ChannelAuth, Software, TlsChoice } from "./request-channel.ts";
export { SASL_MECHANISMS, type SaslMechanism } from "./sasl-client.ts";
