/** The requests that the sink makes to its store. */
import { createHash } from "node:crypto";
import type { ObjectCannedACL, ServerSideEncryption } from "@aws-sdk/client-s3";
import { RetriableError } from "../retriable-error.ts";
import type { S3Config } from "./s3-settings.ts";

const CONNECT_MS = 10_000;
const SILENCE_MS = 60_000;
const TRANSIENT = new Set(["RequestTimeout", "ConditionalRequestConflict", "OperationAborted", "ExpiredToken"]);
const AMAZON_HOST = /\.amazonaws\.com(?:\.cn)?$/;
const CHECKSUM_HEADER = /x-amz-(?:sdk-)?checksum/i;

export interface NewObject {
  readonly key: string;
  readonly body: Uint8Array;
  readonly contentType: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly tags?: Readonly<Record<string, string>>;
}

export interface ExistingObject {
  /** null: the credentials may write but not read. */
  readonly metadata: Readonly<Record<string, string>> | null;
  /** Whether its bytes are known to be those of the new object. */
  readonly isSame: boolean;
}

export interface ObjectStore {
  /** Writes the object unless its key is taken. Returns what is there in that case, and null otherwise. */
  create(object: NewObject): Promise<ExistingObject | null>;
  overwrite(object: NewObject): Promise<void>;
  close(): void;
}

const statusOf = (error: unknown) =>
  (error as { readonly $metadata?: { readonly httpStatusCode?: number } }).$metadata?.httpStatusCode;

const rejectsChecksum = (error: unknown) => CHECKSUM_HEADER.test((error as Error).message);

export async function openStore(config: S3Config, abortSignal: AbortSignal): Promise<ObjectStore> {
  const { HeadObjectCommand, PutObjectCommand, S3Client } = await import("@aws-sdk/client-s3");
  const { "s3.bucket.name": Bucket, "store.url": endpoint } = config;
  const { "aws.access.key.id": accessKeyId, "aws.secret.access.key": secretAccessKey } = config;
  // The SDK's CRC32 headers are an Amazon extension that many other stores reject. Those all verify Content-MD5.
  const usesCrc32 = endpoint === null || AMAZON_HOST.test(URL.parse(endpoint)?.hostname ?? "");
  const client = new S3Client({
    ...(usesCrc32 ? {} : { requestChecksumCalculation: "WHEN_REQUIRED" }),
    region: config["s3.region"],
    ...(endpoint === null ? {} : { endpoint }),
    // Other stores seldom have a host name for each bucket.
    forcePathStyle: config["s3.path.style.access.enabled"] ?? endpoint !== null,
    ...(accessKeyId === null || secretAccessKey === null ? {} : { credentials: { accessKeyId, secretAccessKey } }),
    requestHandler: { connectionTimeout: CONNECT_MS, socketTimeout: SILENCE_MS },
  });
  const { ofAll, ofWrites } = protection(config);
  let isConditional = config["enable.conditional.writes"];

  const put = ({ key, body, contentType, metadata, tags }: NewObject, condition: { IfNoneMatch?: string }) => {
    const object = { Bucket, Key: key, Body: body, ContentType: contentType, Metadata: metadata };
    const tagging = tags === undefined ? {} : { Tagging: new URLSearchParams(tags).toString() };
    const digest = usesCrc32 ? {} : { ContentMD5: createHash("md5").update(body).digest("base64") };
    const input = { ...object, ...tagging, ...digest, ...ofAll, ...ofWrites, ...condition };
    return client.send(new PutObjectCommand(input), { abortSignal });
  };
  const head = async ({ key, body }: NewObject): Promise<ExistingObject | null> => {
    try {
      const found = await client.send(new HeadObjectCommand({ Bucket, Key: key, ...ofAll }), { abortSignal });
      return {
        metadata: found.Metadata ?? {},
        isSame: found.ETag === `"${createHash("md5").update(body).digest("hex")}"`,
      };
    } catch (error) {
      if (statusOf(error) === 404) return null;
      if (statusOf(error) === 403) return { metadata: null, isSame: false };
      throw error;
    }
  };
  const create = async (object: NewObject): Promise<ExistingObject | null> => {
    if (isConditional) {
      try {
        await put(object, { IfNoneMatch: "*" });
        return null;
      } catch (error) {
        if (statusOf(error) === 501 && !rejectsChecksum(error)) isConditional = false;
        else if (statusOf(error) !== 412) throw error;
      }
    }
    const existing = await head(object);
    if (existing === null) await put(object, {});
    return existing;
  };
  const failed = (key: string) => (error: unknown) => {
    const { name, message } = error as Error;
    const status = statusOf(error);
    const text =
      `cannot write ${key} to the bucket ${Bucket}${endpoint === null ? "" : ` at ${endpoint}`}: ` +
      `${name}: ${message}` +
      // The SDK also takes an endpoint from the environment and from its own configuration files.
      (endpoint === null && rejectsChecksum(error)
        ? "; set store.url to the store's URL, to send Content-MD5 instead"
        : "");
    const isTransient =
      status === undefined
        ? name !== "CredentialsProviderError"
        : TRANSIENT.has(name) || status === 408 || status === 429 || (status >= 500 && status !== 501);
    throw isTransient ? new RetriableError(text) : new Error(text, { cause: error });
  };
  return {
    create: (object) => create(object).catch(failed(object.key)),
    overwrite: (object) => put(object, {}).then(() => undefined, failed(object.key)),
    close: () => client.destroy(),
  };
}

/** Encryption and ACL. A customer's key is needed for reads as well. */
function protection(config: S3Config) {
  const { "s3.ssea.name": algorithm, "s3.sse.kms.key.id": kmsKey, "s3.acl.canned": acl } = config;
  const customerKey = config["s3.sse.customer.key"] ?? "";
  const isManaged = customerKey === "" && (algorithm !== "" || kmsKey !== "");
  return {
    ofAll: customerKey === "" ? {} : { SSECustomerAlgorithm: "AES256", SSECustomerKey: customerKey },
    ofWrites: {
      ...(isManaged ? { ServerSideEncryption: (algorithm || "aws:kms") as ServerSideEncryption } : {}),
      ...(isManaged && kmsKey !== "" ? { SSEKMSKeyId: kmsKey } : {}),
      ...(acl === "" ? {} : { ACL: acl as ObjectCannedACL }),
    },
  };
}
