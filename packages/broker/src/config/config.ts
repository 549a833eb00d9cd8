import type { NodeId, Uuid } from "@vitrine/core";
import type { PeerEndpoint } from "../ports.ts";

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** An entry of `listeners` or `advertised.listeners`. */
export interface NamedEndpoint extends HostPort {
  readonly name: string;
}

/** The node's `process.roles`. If both are false, it is an observer that only follows the metadata log. */
export interface Roles {
  readonly broker: boolean;
  readonly controller: boolean;
}

export interface BrokerConfig {
  /** `node.id`. An observer uses an id that no other node has. */
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly roles: Roles;
  /** `controller.quorum.voters`: every controller with its peer listener. */
  readonly voters: readonly PeerEndpoint[];
  /** The advertised addresses. Required for a broker. */
  readonly advertised: {
    readonly clients: readonly NamedEndpoint[];
    readonly peer: HostPort;
    readonly http: HostPort | null;
    /** Where gateways connect instead of the first client listener: an internal client listener, or `peer`. */
    readonly internal?: HostPort;
    /** Kafka's id of each listener's security protocol, by listener name. Default: PLAINTEXT. */
    readonly securityProtocols?: ReadonlyMap<string, number>;
  };
  /** `broker.rack`. */
  readonly rack: string | null;
  /** New at every start, so that the controller can distinguish incarnations of this node. */
  readonly incarnationId: Uuid;
  /** R60: empty voters form a new cluster only if all voters are empty. */
  readonly isEstablished?: boolean;
  /** Part of a test cluster, which can be reset. */
  readonly ephemeral?: boolean;
  /** Static settings by Kafka's names. Absent settings have Kafka's default. */
  readonly properties: ReadonlyMap<string, string>;
}
