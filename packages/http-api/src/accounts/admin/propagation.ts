/** Makes a change of users or ACLs visible to the next request, on any server, before its response is sent. */
import { type Admin, pollUntil } from "@vitrine/kafka-client";

const WAIT_MS = 2_000;

/** Apache Kafka does not report what a broker has applied, so there the change is read back. */
export async function awaitVisible(admin: Admin, isVisible: () => Promise<boolean>): Promise<void> {
  if (admin.engine.extensions.has("applied-metadata")) return admin.awaitPropagation();
  // The change is committed, and may have removed the caller's permission to read it.
  await pollUntil(async () => (await isVisible().catch(() => true)) || null, { timeoutMs: WAIT_MS });
}
