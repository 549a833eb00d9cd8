import type { ConnectedClient } from "@vitrine/core";
import { ApiKey, apiName, type ApiVersionsRequest, type RequestNumbers } from "@vitrine/protocol";
import { shortText } from "./connected-client.ts";

/** Details of the client on one connection. */
export class ClientRecord {
  readonly #connectedSinceMs = Date.now();
  #lastRequestMs: number | null = null;
  #requests = 0;
  #lastApiKey = -1;
  #lastApiVersion = -1;
  #clientId: string | null = null;
  #softwareName: string | null = null;
  #softwareVersion: string | null = null;
  #rejection: string | null = null;
  #rejectionCount = 0;

  /** Wall-clock time of the last request, or of connecting. */
  get lastActivityMs(): number {
    return this.#lastRequestMs ?? this.#connectedSinceMs;
  }

  /** Whether any of its requests was rejected. */
  get wasRejected(): boolean {
    return this.#rejection !== null;
  }

  /** As sent in ApiVersions. */
  get software(): { readonly name: string | null; readonly version: string | null } {
    return { name: this.#softwareName, version: this.#softwareVersion };
  }

  recordRequest({ apiKey, apiVersion }: RequestNumbers): void {
    this.#requests += 1;
    this.#lastApiKey = apiKey;
    this.#lastApiVersion = apiVersion;
    this.#lastRequestMs = Date.now();
  }

  recordRejection(reason: string): void {
    this.#rejection = shortText(reason);
    this.#rejectionCount += 1;
  }

  /** Records the client ID and software that the client reports. */
  identify(clientId: string | null, apiKey: number, apiVersion: number, body: unknown): void {
    if (clientId !== null && clientId !== this.#clientId) this.#clientId = shortText(clientId);
    if (apiKey !== ApiKey.ApiVersions || apiVersion < 3) return;
    const { clientSoftwareName, clientSoftwareVersion } = body as ApiVersionsRequest;
    this.#softwareName = shortText(clientSoftwareName) || null;
    this.#softwareVersion = shortText(clientSoftwareVersion) || null;
  }

  describe(
    connection: Pick<ConnectedClient, "connectionId" | "remote" | "principal" | "bytesIn" | "bytesOut" | "closedMs">,
  ): ConnectedClient {
    const hasRequests = this.#requests > 0;
    return {
      ...connection,
      clientId: this.#clientId,
      softwareName: this.#softwareName,
      softwareVersion: this.#softwareVersion,
      connectedSinceMs: this.#connectedSinceMs,
      lastRequestMs: this.#lastRequestMs,
      requests: this.#requests,
      lastApi: hasRequests ? apiName(this.#lastApiKey) : null,
      lastApiVersion: hasRequests ? this.#lastApiVersion : null,
      refusal: this.#rejection,
      refusals: this.#rejectionCount,
    };
  }
}
