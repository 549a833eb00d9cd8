/** Checks a change of a listener's TLS stores before it is forwarded, because only that broker can read the files. */
import { configOf } from "@vitrine/metadata";
import { ApiKey } from "@vitrine/protocol/types";
import type { ApiRequest } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";

const BROKER_RESOURCE = 4;
const DELETE = 1;
const STORE_SETTING = /^listener\.name\..+\.ssl\.(?:keystore|truststore|key)\./;

interface AlteredResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly { name: string; value: string | null; configOperation?: number }[];
}

/** The reason to reject the request, or null. */
export function storeChangeError(parts: BrokerParts, request: ApiRequest): string | null {
  const { tlsStoreError, runtime } = parts;
  const isIncremental = request.apiKey === ApiKey.IncrementalAlterConfigs;
  if (tlsStoreError === undefined || (!isIncremental && request.apiKey !== ApiKey.AlterConfigs)) return null;
  const { resources } = request.body as { readonly resources: readonly AlteredResource[] };
  for (const { resourceType, resourceName, configs } of resources) {
    const stores = configs.filter(({ name }) => STORE_SETTING.test(name));
    if (resourceType !== BROKER_RESOURCE || stores.length === 0) continue;
    if (resourceName !== String(runtime.config.nodeId)) {
      if (stores.every(({ configOperation }) => configOperation === DELETE)) continue;
      return `${stores[0]!.name} applies to one broker; name that broker, and send the request to it`;
    }
    const dynamic = new Map(isIncremental ? configOf(parts.image(), "broker", resourceName) : []);
    for (const { name, value, configOperation } of configs) {
      if (value === null || configOperation === DELETE) dynamic.delete(name);
      else dynamic.set(name, value);
    }
    const error = tlsStoreError(dynamic);
    if (error !== null) return error;
  }
  return null;
}
