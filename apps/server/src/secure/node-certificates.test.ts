import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { issueCertificate } from "@vitrine/security/certificates/issue";
import { expect, onTestFinished, test, vi } from "vitest";
import { checkAuthority, openAuthority, renewKeyStore } from "./node-certificates.ts";
import { makePrivateDirectory, securityFiles } from "./security-files.ts";

test("a certificate is reissued for a new name and before it expires, and the CA is never replaced", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-certificates-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const files = securityFiles(dir);
  makePrivateDirectory(files.directory);
  const authority = await openAuthority(files, "id");
  const path = files.keyStoreOf("node-1");
  const renewed = (hosts: string[]) =>
    renewKeyStore(files, authority, "node-1", hosts).then(() => readFileSync(path, "utf8"));

  const names = ["Kafka.example", "my_host", "0.0.0.0", "10.0.0.1", "[fd00::1]", "fe80::1%eth0", "::ffff:10.0.0.2"];
  const first = await renewed(names);
  expect(await renewed(names)).toBe(first);
  expect(await renewed([...names, "other.example"])).not.toBe(first);

  const hosts = ["node.vitrine.internal", "localhost", "127.0.0.1", "::1"];
  const { key, certificate } = await issueCertificate(authority, { commonName: "node-1", hosts, validDays: 10 });
  writeFileSync(path, key + certificate);
  expect(await renewed([])).not.toContain(certificate);

  expect(await openAuthority(files, "id")).toEqual(authority);
  await checkAuthority(files, "id");
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(Date.now() - 31 * 86_400_000);
  await expect(checkAuthority(files, "id")).rejects.toThrow("is not yet valid");
  vi.useRealTimers();
  rmSync(files.authorityKey);
  await expect(openAuthority(files, "id")).rejects.toThrow("has no matching key");
  await expect(checkAuthority(files, "id")).rejects.toThrow("has no matching key");
  rmSync(files.authority);
  await checkAuthority(files, "id");
  expect(existsSync(files.authority)).toBe(false);
});
