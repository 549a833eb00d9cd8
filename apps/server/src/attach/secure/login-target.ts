/** Connects to an attached cluster with a user's own credentials, never with those of the configured user. */
import {
  describeConnectionError,
  type KafkaEngineOptions,
  openKafkaEngine,
} from "@vitrine/kafka-client/network-engine";
import { type TlsChoice, tryLogin } from "@vitrine/kafka-connections";
import type { LoginTarget } from "./kafka-login.ts";

const CONNECT_MS = 8_000;
/** Vitrine's brokers limit failed logins. Another caller's guesses must not end the user's sessions. */
const RATE_LIMITED = /^too many failed logins/;

export function loginTarget(options: KafkaEngineOptions, tls: TlsChoice): LoginTarget {
  return {
    async check({ sasl: auth }, engine) {
      const known = (engine?.brokers() ?? []).filter(({ fenced }) => !fenced);
      const brokers = [...known.map(({ host, kafkaPort: port }) => ({ host, port })), ...options.bootstrap];
      const result = await tryLogin(brokers, { auth, tls, clientId: "vitrine-http", connectTimeoutMs: CONNECT_MS });
      if (result.outcome === "accepted") return null;
      // Tokens are optional, but a password mechanism that the cluster lacks is a mistake in the settings.
      const isRejected =
        result.outcome === "rejected"
          ? !RATE_LIMITED.test(result.error.detail)
          : result.outcome === "unsupported" && auth.mechanism === "OAUTHBEARER";
      const reason = describeConnectionError(result.error, { auth, tls });
      return { failure: isRejected ? "rejected" : "unavailable", reason };
    },
    // The checks report failures; each user's engine would repeat them.
    connect: ({ sasl: auth }, onCallerRequest) =>
      openKafkaEngine({ ...options, auth, tls, onCallerRequest, logger: () => {} }),
  };
}
