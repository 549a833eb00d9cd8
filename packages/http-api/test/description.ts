/** Validates the status, content type and body of responses against the server's own OpenAPI document. */
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";

interface Operation {
  readonly responses: Readonly<Record<string, { readonly content?: Readonly<Record<string, { schema: object }>> }>>;
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

export interface CheckedResponse {
  readonly method: string;
  /** Path and query, with or without /v1. */
  readonly url: string;
  readonly status: number;
  readonly contentType: string;
  readonly text: string;
}

/** Statuses that the guard or the server may return on any route. The document covers them with `default`. */
const DEFAULTS = new Set([403, 405, 412, 421, 431, 500]);

export class Description {
  readonly #routes: readonly { readonly pattern: RegExp; readonly methods: Readonly<Record<string, Operation>> }[];
  readonly #ajv = new Ajv2020({ strict: false, validateFormats: false });
  readonly #checks = new Map<object, ValidateFunction>();

  constructor(document: OpenApi) {
    this.#routes = Object.entries(document.paths).map(([path, methods]) => ({
      pattern: new RegExp(`^${path.replaceAll(/\{[^}]+\}/g, "[^/]+")}$`),
      methods,
    }));
  }

  /** Describes how the response violates the document. Returns null if it conforms or its path is undocumented. */
  fault({ method, url, status, contentType, text }: CheckedResponse): string | null {
    const path = url.split("?")[0]!;
    const versioned = path.startsWith("/v1/") ? path : `/v1${path}`;
    const operation = this.#routes.find(({ pattern }) => pattern.test(versioned))?.methods[method.toLowerCase()];
    if (operation === undefined) return null;
    const response = operation.responses[status] ?? (DEFAULTS.has(status) ? operation.responses["default"] : undefined);
    if (response === undefined) return `the status ${status} is not described`;
    if (response.content === undefined) return text === "" ? null : `a body with status ${status} is not described`;
    const type = contentType.split(";")[0]!.trim();
    const media = response.content[type] ?? response.content["*/*"];
    if (media === undefined) return `the type ${type} is not described for status ${status}`;
    if (!/[/+]json$/.test(type)) return null;
    let check = this.#checks.get(media.schema);
    if (check === undefined) this.#checks.set(media.schema, (check = this.#ajv.compile(media.schema)));
    return check(JSON.parse(text)) ? null : `the body is not as described: ${this.#ajv.errorsText(check.errors)}`;
  }
}
