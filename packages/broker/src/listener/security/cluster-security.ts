/**
 * The peer and internal listeners, which only the cluster's own processes may use. They require the cluster secret
 * (SASL PLAIN). With TLS they first require a node certificate, which also limits the node id that requests may claim.
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { commonNameOf, type TlsSource } from "@vitrine/security/certificates";
import { ANONYMOUS, GATEWAY_NODE_ID, type Principal } from "@vitrine/core";
import { ApiKey, apiName, INTERNAL_OPERATIONS, payloadOf, type RequestOf } from "@vitrine/protocol";
import { PLAIN_SERVER } from "@vitrine/security";
import { shortText } from "../connected-client.ts";
import type { ListenerSecurity } from "./listener-security.ts";

export interface ClusterSecurityOptions {
  readonly secret: string;
  readonly tls?: TlsSource | undefined;
  /** The principal of an authenticated connection. Default: ANONYMOUS. */
  readonly principal?: Principal;
  readonly guard?: LoginGuard;
}

/** Rejects some of the users that know the secret. */
export interface LoginGuard {
  onLogin(user: string): void;
  /** Also asked again for open connections, by the listener's `endRevoked`. */
  rejectionOf(user: string): string | null;
}

const FAILURE_DELAY_MS = 100;

export function clusterSecurity(options: ClusterSecurityOptions): ListenerSecurity {
  const { secret, tls, principal = ANONYMOUS, guard } = options;
  const expected = digest(secret);
  return {
    tls: tls ? { source: tls, clientAuth: "required" } : null,
    sasl: {
      mechanisms: new Map([["PLAIN", { start: () => PLAIN_SERVER, sessionMaxMs: 0 }]]),
      failureDelayMs: FAILURE_DELAY_MS,
      requirement: "the cluster secret",
      async verify(claim) {
        if (claim.type !== "password" || !timingSafeEqual(digest(claim.password), expected))
          return { type: "invalid", message: "wrong cluster secret" };
        const { user } = claim;
        if (guard === undefined) return { type: "accepted", user };
        guard.onLogin(user);
        const message = guard.rejectionOf(user);
        if (message !== null) return { type: "invalid", message };
        return { type: "accepted", user, isCurrent: () => guard.rejectionOf(user) === null };
      },
      principalOf: () => principal,
    },
    identify(_host, subject) {
      if (tls === undefined) return { principal: ANONYMOUS };
      const name = commonNameOf(subject ?? "") ?? "";
      if (name !== "gateway" && !/^node-(?:0|[1-9]\d{0,9})$/.test(name))
        return { rejection: `sent a certificate without CN=node-ID or CN=gateway: ${shortText(subject ?? "")}` };
      return { principal: ANONYMOUS, checkRequest: (apiKey, body) => checkClaims(name, apiKey, body) };
    },
  };
}

function checkClaims(name: string, apiKey: number, body: unknown): string | null {
  const mayObserve = name === "gateway" && (apiKey === ApiKey.Fetch || apiKey === ApiKey.FetchSnapshot);
  const other = claimedNodeIds(apiKey, body).find((id) =>
    mayObserve ? id !== GATEWAY_NODE_ID : name !== `node-${id}`,
  );
  return other === undefined ? null : `sent ${apiName(apiKey)} as node ${other}, but has the certificate of ${name}`;
}

/** The nodes in whose name a request is sent. */
function claimedNodeIds(apiKey: number, body: unknown): readonly number[] {
  switch (apiKey) {
    case ApiKey.Fetch: {
      const { replicaId, replicaState } = body as RequestOf<typeof ApiKey.Fetch>;
      return [replicaId, replicaState.replicaId].filter((id) => id >= 0);
    }
    case ApiKey.FetchSnapshot:
      return [(body as RequestOf<typeof ApiKey.FetchSnapshot>).replicaId];
    case ApiKey.Vote: {
      const { topics } = body as RequestOf<typeof ApiKey.Vote>;
      return topics.flatMap(({ partitions }) => partitions.map(({ replicaId }) => replicaId));
    }
    case ApiKey.BeginQuorumEpoch:
    case ApiKey.EndQuorumEpoch: {
      const { topics } = body as RequestOf<typeof ApiKey.BeginQuorumEpoch | typeof ApiKey.EndQuorumEpoch>;
      return topics.flatMap(({ partitions }) => partitions.map(({ leaderId }) => leaderId));
    }
    case ApiKey.BrokerRegistration:
    case ApiKey.BrokerHeartbeat:
    case ApiKey.AlterPartition:
    case ApiKey.AllocateProducerIds:
      return [(body as { readonly brokerId: number }).brokerId];
    case ApiKey.DescribeCluster: {
      const probe = payloadOf(body as object, INTERNAL_OPERATIONS.probeFitness);
      return probe === null ? [] : [probe.nodeId];
    }
    default:
      return [];
  }
}

/** Digests have equal lengths, as `timingSafeEqual` requires. */
export function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
