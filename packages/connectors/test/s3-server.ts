/** The part of S3's protocol that the sink uses, on loopback. The long tests also run against a real store. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";

export interface StoredObject {
  readonly body: Buffer;
  readonly headers: IncomingHttpHeaders;
}

export class S3Server {
  /** By key, without the bucket. */
  readonly objects = new Map<string, StoredObject>();
  /** Returns the status of a request that is to fail. */
  fail: (method: string, isConditional: boolean) => number | undefined = () => undefined;
  /** Whether it rejects Amazon's checksum headers, as several other stores do. */
  rejectsChecksums = false;
  readonly #server = createServer(async (request, response) => {
    const { method, headers } = request;
    const body = Buffer.concat(await request.toArray());
    const key = decodeURIComponent(request.url!.split("?")[0]!.replace(/^\/[^/]+\//, ""));
    const checksum = Object.keys(headers).find((name) => /^x-amz-(?:sdk-)?checksum/.test(name));
    if (this.rejectsChecksums && checksum !== undefined) {
      const message = `Header '${checksum}' not implemented`;
      return void response
        .writeHead(501)
        .end(`<Error><Code>NotImplemented</Code><Message>${message}</Message></Error>`);
    }
    const existing = this.objects.get(key);
    const isConditional = headers["if-none-match"] === "*";
    const failure = this.fail(method!, isConditional) ?? (existing !== undefined && isConditional ? 412 : undefined);
    if (failure !== undefined) response.statusCode = failure;
    else if (method === "PUT") this.objects.set(key, { body, headers });
    else if (existing === undefined) response.statusCode = 404;
    else {
      response.setHeader("etag", `"${createHash("md5").update(existing.body).digest("hex")}"`);
      for (const [name, value] of Object.entries(existing.headers))
        if (name.startsWith("x-amz-meta-")) response.setHeader(name, value!);
    }
    response.end();
  });

  async start(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  get settings(): Record<string, string> {
    return {
      "store.url": `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`,
      "s3.bucket.name": "b",
      "aws.access.key.id": "vitrine",
      "aws.secret.access.key": "secret",
    };
  }

  stop(): void {
    this.#server.close();
  }
}
