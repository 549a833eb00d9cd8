import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listen } from "@vitrine/broker/listener";
import { LEVEL_MAX, VITRINE_VERSION, ZERO_UUID } from "@vitrine/core";
import {
  type ApiVersionsResponse,
  JOB_CONTROL,
  jsonTag,
  newApiVersionsResponse,
  QUEUE_TAG,
} from "@vitrine/protocol/types";
import { expect, onTestFinished, test } from "vitest";
import { checkPeerReleases } from "./peer-releases.ts";

test("an older directory is not upgraded beside a voter that is too old or too new", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-peers-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  writeFileSync(join(dataDir, "directory.json"), JSON.stringify({ directoryId: ZERO_UUID, formatVersion: 2 }));
  const beside = async (response: Partial<ApiVersionsResponse> | null) => {
    const peer = await listen({
      host: "127.0.0.1",
      port: 0,
      listener: "peer",
      secret: "secret",
      handler: { submit: (_request, _from, reply) => reply(response ? newApiVersionsResponse(response) : "close") },
    });
    onTestFinished(() => peer.close());
    return checkPeerReleases({ nodeId: 1, dataDir, voters: [{ nodeId: 2, host: peer.host, port: peer.port }] }, null);
  };
  const unknownTags = [jsonTag(QUEUE_TAG, JOB_CONTROL)];
  const finalizedFeatures = [{ name: VITRINE_VERSION, minVersionLevel: 0, maxVersionLevel: LEVEL_MAX + 1 }];
  expect(await beside({})).toContain("node 2 runs a release before 0.3.0");
  expect(await beside({ unknownTags, finalizedFeatures })).toContain("Install the release of node 2");
  expect([await beside({ unknownTags }), await beside(null)]).toEqual([null, null]);
});
