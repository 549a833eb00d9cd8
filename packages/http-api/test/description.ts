/** Validates the status, content type and body of responses against the server's own OpenAPI document. */
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";

interface Message {
  readonly description?: string;
  readonly required?: boolean;
  readonly content?: Readonly<Record<string, { schema: object }>>;
}

interface Operation {
  readonly requestBody?: Message;
  readonly responses: Readonly<Record<string, Message>>;
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, object>>;
    readonly responses: { readonly Problem: Message };
  };
}

export interface CheckedResponse {
  readonly method: string;
  /** Path and query, with or without /v1. */
  readonly url: string;
  readonly status: number;
  readonly contentType: string;
  readonly text: string;
  /** The JSON body of the request, or "" for none. If the server accepted it, the document must too. */
  readonly sent?: string | undefined;
}

/** Statuses that the guard or the server may return on any route. The document covers them with `default`. */
const DEFAULTS = new Set([403, 405, 412, 421, 431, 500]);

export class Description {
  readonly #routes: readonly { readonly pattern: RegExp; readonly methods: Readonly<Record<string, Operation>> }[];
  readonly #ajv = new Ajv2020({ strict: false, validateFormats: false });
  readonly #checks = new Map<object, ValidateFunction>();
  readonly #problem: Message;

  constructor(document: OpenApi) {
    this.#problem = document.components.responses.Problem;
    // Responses may gain fields in later releases, but this release must describe all of its own.
    for (const [name, schema] of Object.entries(document.components.schemas))
      this.#ajv.addSchema(withPlainReferences({ additionalProperties: false, ...schema }), name, undefined, false);
    this.#routes = Object.entries(document.paths).map(([path, methods]) => ({
      pattern: new RegExp(`^${path.replaceAll(/\{[^}]+\}/g, "[^/]+")}$`),
      methods,
    }));
  }

  /** Describes how the response violates the document. Returns null if it conforms or its path is undocumented. */
  fault({ method, url, status, contentType, text, sent }: CheckedResponse): string | null {
    const path = url.split("?")[0]!;
    const versioned = path.startsWith("/v1/") ? path : `/v1${path}`;
    const operation = this.#routes.find(({ pattern }) => pattern.test(versioned))?.methods[method.toLowerCase()];
    if (operation === undefined) return null;
    const { requestBody, responses } = operation;
    if (status < 300 && sent === "" && requestBody?.required) return "the request body is described as required";
    const accepted = requestBody?.content?.["application/json"];
    const violation = status < 300 && sent && accepted ? this.#violation("request", accepted.schema, sent) : null;
    if (violation !== null) return violation;
    const isError = DEFAULTS.has(status) || responses["default"]?.description?.includes(String(status));
    const response = responses[status] ?? (isError ? this.#problem : undefined);
    if (response === undefined) return `the status ${status} is not described`;
    if (response.content === undefined) return text === "" ? null : `a body with status ${status} is not described`;
    const type = contentType.split(";")[0]!.trim();
    const media = response.content[type] ?? response.content["*/*"];
    if (media === undefined) return `the type ${type} is not described for status ${status}`;
    if (!/[/+]json$/.test(type)) return null;
    return this.#violation("body", media.schema, text);
  }

  #violation(what: string, schema: object, text: string): string | null {
    const check = this.#checks.getOrInsertComputed(schema, () => this.#ajv.compile(withPlainReferences(schema)));
    return check(JSON.parse(text)) ? null : `the ${what} is not as described: ${JSON.stringify(check.errors)}`;
  }
}

function withPlainReferences(schema: object): object {
  return JSON.parse(JSON.stringify(schema).replaceAll("#/components/schemas/", "")) as object;
}
