import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, renameSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import { DerError } from "./der.ts";
import { commonNameOf, ReloadingTls, subjectOf } from "./index.ts";
import { createAuthority, issueCertificate } from "./issue.ts";
import { verifyServerChain } from "./server-chain.ts";
import { readStoreFile } from "./store-content.ts";
import { clientIdentity, loadTls, trustedCertificates } from "./stores.ts";
import { protocolOptions, TlsSettingError } from "./tls-settings.ts";

const authority = await createAuthority("test CA");
const issue = (commonName: string, validDays = 30) =>
  issueCertificate(authority, { commonName, hosts: ["localhost"], validDays });
const [first, second, expired] = await Promise.all([issue("first"), issue("second"), issue("old", -0.01)]);

function load(settings: Record<string, string>, keystore: string | Buffer | null = null) {
  const given = new Map(Object.entries({ "ssl.keystore.location": "store", ...settings }));
  return loadTls((name) => given.get(name), {
    keystore: keystore === null ? null : Buffer.from(keystore),
    truststore: null,
  });
}

test("PEM is read from a file in any order, inline without line breaks, and with an encrypted key", () => {
  const fromFile = load({}, authority.certificate + first.certificate + first.key);
  expect(fromFile.options.cert).toBe(first.certificate + authority.certificate);
  const key = createPrivateKey(first.key).export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "hunter2",
  });
  const inline = {
    "ssl.keystore.key": key.toString().replaceAll("\n", " "),
    "ssl.keystore.certificate.chain": first.certificate.replaceAll("\n", " "),
    "ssl.truststore.certificates": authority.certificate,
  };
  expect(load({ ...inline, "ssl.key.password": "hunter2" }).options).toMatchObject({
    key: first.key,
    ca: authority.certificate,
  });
  expect(() => load({ ...inline, "ssl.key.password": "hunter3" })).toThrow(/check ssl.key.password$/);
  expect(() => load(inline, first.key)).toThrow("not both");
});

test.each([
  [Buffer.from("feedfeed00000002", "hex"), "keytool -importkeystore -srckeystore store"],
  [Buffer.from("cececece00000002", "hex"), "keytool -importkeystore"],
  [null, "set ssl.keystore.location"],
  ["", "neither PEM nor PKCS #12"],
  [first.certificate, "has no private key"],
  [first.key + second.certificate, "no certificate for its private key"],
  [first.key + first.certificate + authority.certificate.slice(0, 100), "incomplete"],
])("an unusable key store is rejected with the fix (%#)", (content, message) => {
  expect(() => load({}, content)).toThrow(message);
});

test("protocols and cipher suites use Kafka's names", () => {
  const options = (protocols: string, suites: string) =>
    load({ "ssl.enabled.protocols": protocols, "ssl.cipher.suites": suites }, first.key + first.certificate).options;
  expect(options("TLSv1.3", "")).toMatchObject({ minVersion: "TLSv1.3", maxVersion: "TLSv1.3" });
  const suites =
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA";
  expect(options("", suites)).toMatchObject({
    maxVersion: "TLSv1.2",
    ciphers: "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-CHACHA20-POLY1305:AES128-SHA",
  });
  expect(() => options("TLSv1.1", "")).toThrow("no usable protocol");
  expect(() => options("", "TLS_NONE")).toThrow("unsupported suite TLS_NONE");
});

test("a swapped link is reloaded; a partial or expired certificate is reported and the old one stays", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-tls-"));
  const path = join(dir, "current.pem");
  const swap = (name: string, content: string) => {
    writeFileSync(join(dir, name), content);
    symlinkSync(join(dir, name), join(dir, "next"));
    renameSync(join(dir, "next"), path);
  };
  swap("1", first.key + first.certificate);
  const lines: string[] = [];
  const source = new ReloadingTls({
    name: "listener X",
    settings: (name) => (name === "ssl.keystore.location" ? path : undefined),
    logger: (_level, message) => lines.push(message),
    pollMs: 5,
  });
  onTestFinished(() => {
    source.close();
    rmSync(dir, { recursive: true });
  });
  const changed = vi.fn<() => void>();
  source.onChange(changed);
  const logged = (text: string) =>
    vi.waitFor(() => expect(lines.at(-1)).toContain(text), { timeout: 20_000, interval: 5 });

  swap("2", (second.key + second.certificate).slice(0, -40));
  await logged("incomplete");
  swap("3", expired.key + expired.certificate);
  await logged("has expired");
  expect([source.options.cert, changed.mock.calls.length]).toEqual([first.certificate, 0]);
  expect(source.isRejected).toBe(true);
  swap("same", first.key + first.certificate);
  await vi.waitFor(() => expect(source.isRejected).toBe(false), { timeout: 20_000, interval: 5 });

  // Files that are not yet valid are loaded when the clock is corrected.
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(Date.now() - 31 * DAY_MS);
  swap("4", second.key + second.certificate);
  await logged("the certificate CN=second is not yet valid");
  vi.useRealTimers();
  await logged("reloaded the certificates of listener X");
  expect(source.isRejected).toBe(false);
  expect([source.options.cert, changed.mock.calls.length]).toEqual([second.certificate, 1]);
  expect(source.expiresMs).toBe(new X509Certificate(second.certificate).validToDate.getTime());

  // The certificate comes close to its expiry while it is in use.
  vi.setSystemTime(source.expiresMs - 86_400_000);
  await logged("renew it");
});

test("a chain expires with its CA, and an unrelated CA does not count", async () => {
  const expiryMs = ({ certificate }: typeof first) => new X509Certificate(certificate).validToDate.getTime();
  const chainMs = ({ key, certificate }: typeof first, trusted: typeof first) =>
    load({ "ssl.truststore.certificates": trusted.certificate }, key + certificate).chainExpiresMs;
  const lasting = await issue("lasting", 5_000);
  expect(chainMs(first, authority)).toBe(expiryMs(first));
  expect(chainMs(lasting, authority)).toBe(expiryMs(authority));
  expect(chainMs(lasting, await createAuthority("test CA"))).toBe(expiryMs(lasting));
});

test("a CN cannot be smuggled in through another attribute", () => {
  expect(commonNameOf("CN=node-1,O=Acme")).toBe("node-1");
  for (const name of [String.raw`O=a\,CN\=node-1`, "CN=node-1,CN=other", "CN=node-1+CN=other", ""])
    expect(commonNameOf(name), name).toBeNull();
});

test("a damaged certificate yields a bounded name or a DerError", async () => {
  const { raw } = new X509Certificate(first.certificate);
  expect(subjectOf(raw)).toBe("CN=first");
  const changes = fc.array(fc.tuple(fc.nat(140), fc.nat(255)), { maxLength: 4 });
  await fc.assert(
    fc.property(changes, (bytes) => {
      const damaged = Buffer.from(raw);
      for (const [at, value] of bytes) damaged[at] = value;
      try {
        return subjectOf(damaged).length < 4 * raw.length;
      } catch (error) {
        return error instanceof DerError;
      }
    }),
    { numRuns: 2_000 },
  );
});

const DAY_MS = 86_400_000;
const settingsOf = (values: Record<string, string>) => (name: string) => new Map(Object.entries(values)).get(name);
const inlineOf = ({ key, certificate }: typeof first, trusted = "") => ({
  "ssl.keystore.key": key,
  "ssl.keystore.certificate.chain": certificate,
  "ssl.truststore.certificates": trusted,
});

function fileWith(content: string | Buffer): string {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-tls-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, "store"), content);
  return join(dir, "store");
}

test("a store is a regular file of at most 4 MiB", () => {
  const path = fileWith("");
  truncateSync(path, 2 ** 22);
  expect(readStoreFile("store", path).length).toBe(2 ** 22);
  truncateSync(path, 2 ** 22 + 1);
  for (const other of [path, join(path, "..")]) expect(() => readStoreFile("store", other)).toThrow("regular file");
  expect(() => readStoreFile("store", `${path}-missing`)).toThrow("ENOENT");
});

test("a client's stores are optional, and inline PEM overrides a file", () => {
  const read = (values: Record<string, string>) => ({
    ...clientIdentity(settingsOf(values)),
    ca: trustedCertificates(settingsOf(values)),
  });
  // OpenSSL's traditional format, whose encryption is in header lines.
  const key = createPrivateKey(first.key).export({
    type: "sec1",
    format: "pem",
    cipher: "aes-128-cbc",
    passphrase: "pw",
  });
  const files = {
    "ssl.keystore.location": fileWith(key.toString() + first.certificate),
    "ssl.keystore.password": "pw",
    "ssl.truststore.location": fileWith(new X509Certificate(authority.certificate).raw),
  };
  expect(read({})).toEqual({ ca: null });
  expect(read(files)).toEqual({ key: first.key, cert: first.certificate, ca: authority.certificate });
  const ca = authority.certificate + first.certificate;
  const inline = { "ssl.keystore.key": second.key + second.certificate, "ssl.truststore.certificates": ca };
  expect(read({ ...files, ...inline })).toEqual({ key: second.key, cert: second.certificate, ca });
  expect(load(inline).options.ca).toBe(ca);
  expect(() => read({ "ssl.truststore.certificates": "text" })).toThrow("no certificates");
});

test("both TLS versions are enabled if each has a cipher suite, and AES-128 is preferred", () => {
  const both = { minVersion: "TLSv1.2", maxVersion: "TLSv1.3", honorCipherOrder: true };
  expect(protocolOptions(settingsOf({}))).toEqual({
    ...both,
    ciphers: expect.stringMatching(/^TLS_AES_128_GCM_SHA256:TLS_/) as string,
  });
  const suites = settingsOf({ "ssl.cipher.suites": "TLS_AES_256_GCM_SHA384, TLS_RSA_WITH_AES_128_CBC_SHA" });
  expect(protocolOptions(suites)).toEqual({ ...both, ciphers: "TLS_AES_256_GCM_SHA384:AES128-SHA" });
});

test("new settings apply if they differ, pass the listener's check and do not remove the trust store", () => {
  const events: string[] = [];
  const open = (own: typeof first) =>
    new ReloadingTls({
      name: "listener X",
      settings: settingsOf(inlineOf(own)),
      logger: (level) => events.push(level),
      check({ certificate }) {
        if (certificate.ca) throw new TlsSettingError("unsuitable");
      },
    });
  expect(() => open(authority)).toThrow("unsuitable");
  const source = open(first);
  source.close();
  const unsubscribe = source.onChange(() => events.push("changed"));
  const eventsOf = (...stores: Parameters<typeof inlineOf>) => {
    source.reconfigure(settingsOf(inlineOf(...stores)));
    return events.splice(0);
  };
  expect([eventsOf(first), eventsOf(authority)]).toEqual([[], ["error"]]);
  expect([eventsOf(first, authority.certificate), eventsOf(second)]).toEqual([["info", "changed"], ["error"]]);
  unsubscribe();
  expect([eventsOf(second, authority.certificate), source.chainExpiresMs]).toEqual([["info"], source.expiresMs]);
});

test("a listener warns once a day in its certificate's last 14 days, until it is closed", async () => {
  const startMs = new X509Certificate(first.certificate).validToDate.getTime() - 14 * DAY_MS;
  vi.useFakeTimers({ now: startMs });
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const logger = (level: string) => lines.push(`${level} ${(Date.now() - startMs) / DAY_MS}`);
  const options = { name: "listener X", settings: settingsOf(inlineOf(first)), logger, pollMs: DAY_MS / 2 };
  const source = new ReloadingTls(options);
  await vi.advanceTimersByTimeAsync(2 * DAY_MS);
  // The close finds a poll in progress.
  vi.advanceTimersByTime(DAY_MS / 2);
  source.close();
  await vi.advanceTimersByTimeAsync(2 * DAY_MS);
  new ReloadingTls(options).close();
  expect(lines).toEqual(["warn 0.5", "warn 1.5", "warn 4.5"]);
});

test("a server's chain needs a known root, a current certificate and the purpose of a server", async () => {
  const verify = ({ key, certificate }: typeof first, ...others: (typeof first)[]) =>
    verifyServerChain(
      createPrivateKey(key),
      new X509Certificate(certificate),
      others.map((one) => new X509Certificate(one.certificate)),
    );
  expect(await verify(first, second, authority, authority)).toEqual({
    ok: true,
    keyStore: first.key + first.certificate,
    roots: authority.certificate,
  });
  const client = await issueCertificate(authority, { commonName: "client", hosts: [] });
  expect(await verify(client, authority)).toEqual({ ok: false, reason: expect.stringContaining("purpose") as string });
  expect(await verify(first)).toMatchObject({ ok: false, outdated: undefined });
  expect(await verify(expired, authority)).toHaveProperty("outdated.subject", "CN=old");
  const lasting = await issue("lasting", 5_000);
  onTestFinished(() => void vi.useRealTimers());
  const { validFromDate, validToDate } = new X509Certificate(authority.certificate);
  vi.setSystemTime(validToDate);
  expect(await verify(lasting, authority)).toHaveProperty("outdated.subject", "CN=test CA");
  vi.setSystemTime(validFromDate.getTime() - 1);
  expect(await verify(lasting, authority)).toHaveProperty("outdated.subject", "CN=lasting");
});

test("an issued certificate names each host once, and lasts 825 days plus an hour for slow clocks", async () => {
  const { certificate } = await issueCertificate(authority, { commonName: "a", hosts: ["a", "127.0.0.1", "a"] });
  const { subjectAltName, validFromDate, validToDate, serialNumber } = new X509Certificate(certificate);
  expect([subjectAltName, serialNumber.length]).toEqual(["DNS:a, IP Address:127.0.0.1", 32]);
  expect(validToDate.getTime() - validFromDate.getTime()).toBe(825 * DAY_MS + 3_600_000);
  expect(Math.round((validToDate.getTime() - Date.now()) / DAY_MS)).toBe(825);
});

test("a backdated certificate spans 825 days, of which 30 are for slow clocks", async () => {
  const { certificate } = await issueCertificate(authority, { commonName: "a", hosts: ["a"], isBackdated: true });
  const { validFromDate, validToDate } = new X509Certificate(certificate);
  expect(validToDate.getTime() - validFromDate.getTime()).toBe(825 * DAY_MS);
  for (const from of [validFromDate, new X509Certificate(authority.certificate).validFromDate])
    expect(Math.round((Date.now() - from.getTime()) / DAY_MS)).toBe(30);
});
