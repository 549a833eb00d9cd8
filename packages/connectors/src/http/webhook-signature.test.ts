import { createHmac } from "node:crypto";
import { expect, test } from "vitest";
import { checkSecret, signedHeaders } from "./webhook-signature.ts";

test.each([24, 32, 64])("a secret of %i bytes signs the same with and without its prefix", (length) => {
  const key = Buffer.from(Array.from({ length }, (_, at) => length + 3 * at));
  const signature = createHmac("sha256", key).update("message-1.1700000000.body").digest("base64");
  for (const secret of [key.toString("base64"), `whsec_${key.toString("base64")}`]) {
    expect(checkSecret(secret)).toBeNull();
    expect(signedHeaders(secret, "message-1", 1_700_000_000, "body")).toEqual({
      "webhook-id": "message-1",
      "webhook-timestamp": "1700000000",
      "webhook-signature": `v1,${signature}`,
    });
  }
});
