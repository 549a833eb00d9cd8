/** The credentials and TLS settings for one of a converter's registry URLs. */
import { RetriableError } from "../retriable-error.ts";
import type { RegistryAddress } from "./converter-settings.ts";
import { ownRegistryAt } from "./own-registry.ts";

export interface RegistryEndpoint {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly fetch: typeof fetch;
}

/** Call it for each request: node credentials expire, and certificate files may be replaced. */
export async function endpointOf(url: string, { headers, ssl }: RegistryAddress): Promise<RegistryEndpoint> {
  const own = ownRegistryAt(url);
  if (own === null && (ssl.size === 0 || !url.startsWith("https:"))) return { url, headers, fetch };
  const { nodeAuthorization, nodeTlsOptions, tlsFetch } = await import("@vitrine/security/authentication");
  if (own !== null)
    return {
      url: own.url,
      // A converter's own credentials take precedence, so that their ACLs apply.
      headers: { Authorization: nodeAuthorization(own.secret), ...headers },
      fetch: own.ca === null ? fetch : tlsFetch(nodeTlsOptions({ ca: own.ca })),
    };
  const { clientPropertiesOf } = await import("@vitrine/kafka-client/network-engine");
  const properties = clientPropertiesOf(
    new Map([["security.protocol", "SSL"], ["ssl.truststore.type", "PEM"], ...ssl]),
  );
  // Any other error would skip every record under `errors.tolerance=all`.
  if (!properties.ok) throw new RetriableError(`schema.registry.ssl settings: ${properties.message}`);
  return { url, headers, fetch: tlsFetch(properties.value.tls ?? {}) };
}
