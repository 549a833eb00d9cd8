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
  #refusal: string | null = null;
  #refusals = 0;

  /** Wall-clock time of the last request, or of connecting. */
  get lastHeardMs(): number {
    return this.#lastRequestMs ?? this.#connectedSinceMs;
  }

  /** Whether any of its requests was rejected. */
  get wasRefused(): boolean {
    return this.#refusal !== null;
  }

  /** As sent in ApiVersions. */
  get software(): { readonly name: string | null; readonly version: string | null } {
    return { name: this.#softwareName, version: this.#softwareVersion };
  }

  noteRequest({ apiKey, apiVersion }: RequestNumbers): void {
    this.#requests += 1;
    this.#lastApiKey = apiKey;
    this.#lastApiVersion = apiVersion;
    this.#lastRequestMs = Date.now();
  }

  noteRefusal(reason: string): void {
    this.#refusal = shortText(reason);
    this.#refusals += 1;
  }

  /** Records the client ID and software that the client reports. */
  introduce(clientId: string | null, apiKey: number, apiVersion: number, body: unknown): void {
    if (clientId !== null && clientId !== this.#clientId) this.#clientId = shortText(clientId);
    if (apiKey !== ApiKey.ApiVersions || apiVersion < 3) return;
    const { clientSoftwareName, clientSoftwareVersion } = body as ApiVersionsRequest;
    this.#softwareName = shortText(clientSoftwareName) || null;
    this.#softwareVersion = shortText(clientSoftwareVersion) || null;
  }

  describe(
    connection: Pick<ConnectedClient, "connectionId" | "remote" | "principal" | "bytesIn" | "bytesOut" | "closedMs">,
  ): ConnectedClient {
    const hasAsked = this.#requests > 0;
    return {
      ...connection,
      clientId: this.#clientId,
      softwareName: this.#softwareName,
      softwareVersion: this.#softwareVersion,
      connectedSinceMs: this.#connectedSinceMs,
      lastRequestMs: this.#lastRequestMs,
      requests: this.#requests,
      lastApi: hasAsked ? apiName(this.#lastApiKey) : null,
      lastApiVersion: hasAsked ? this.#lastApiVersion : null,
      refusal: this.#refusal,
      refusals: this.#refusals,
    };
  }
}
