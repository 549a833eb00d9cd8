import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { clientPropertiesOf } from "@vitrine/kafka-client/network-engine/client-properties";
import { afterAll, expect, test } from "vitest";
import { expiryLines, readExpiry } from "./certificate-expiry.ts";
import { loadOwnCertificate } from "./own-certificate.ts";
import { securityFiles } from "./security-files.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-chains-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const at = (name: string) => join(dir, name);
const openssl = (command: string) => execFileSync("openssl", command.split(" "), { cwd: dir, stdio: "pipe" });
const pem = (names: string) =>
  names
    .split(" ")
    .map((name) => readFileSync(at(name), "utf8"))
    .join("");

const CA = "basicConstraints=critical,CA:TRUE";
for (const name of ["old", "root", "issuer", "leaf"])
  openssl(
    `req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -subj /CN=${name} -out ${name}.csr`,
  );
function issue(file: string, subject: string, by: string, extensions = CA, days = 90): void {
  writeFileSync(at("extensions"), extensions);
  const signer = by === subject ? `-signkey ${by}.key` : `-CA ${by} -CAkey ${by}.key -CAcreateserial`;
  openssl(`x509 -req -in ${subject}.csr ${signer} -days ${days} -extfile extensions -out ${file}`);
}
issue("old", "old", "old");
issue("root", "root", "root");
issue("cross", "root", "old");
issue("expired-cross", "root", "old", CA, 0);
issue("short-root", "root", "root", `${CA},pathlen:0`);
issue("issuer", "issuer", "root");
issue("expired-issuer", "issuer", "root", CA, 0);
issue("not-ca", "issuer", "root", "basicConstraints=CA:FALSE");
issue("constrained", "issuer", "root", `${CA}\nnameConstraints=critical,permitted;DNS:example.org`);
issue("leaf", "leaf", "issuer", "subjectAltName=DNS:localhost", 30);
issue("self", "leaf", "leaf", "subjectAltName=DNS:localhost\nkeyUsage=digitalSignature");
const PASSWORD = "a-pässword-that-is-longer-than-one-hash-block";
writeFileSync(at("password"), `${PASSWORD}\n`);

function load(chain: string, trusted: string) {
  writeFileSync(at("chain"), pem(chain));
  writeFileSync(at("trusted"), pem(trusted));
  return loadOwnCertificate({ cert: at("chain"), key: at("leaf.key"), ca: at("trusted") }, ["localhost"]);
}

function isAcceptedByOpenSsl(leaf: string): boolean {
  const args = `verify -purpose sslserver -trusted trusted -untrusted chain ${leaf}`.split(" ");
  return spawnSync("openssl", args, { cwd: dir }).status === 0;
}

test.each([
  ["leaf issuer", "root", "leaf issuer", "root"],
  ["leaf issuer cross", "root", "leaf issuer cross", "root"],
  ["leaf issuer cross", "old", "leaf issuer cross", "old"],
  ["leaf issuer cross", "old root", "leaf issuer cross", "root old"],
  ["leaf issuer expired-cross", "old root", "leaf issuer", "root"],
  ["leaf expired-issuer issuer", "root", "leaf issuer", "root"],
  ["root issuer issuer leaf", "root", "leaf issuer", "root"],
  ["leaf", "old issuer root", "leaf issuer", "root"],
  ["self", "self", "self", "self"],
])("the chain [%s] is accepted with [%s], as by openssl verify", async (chain, trusted, sent, roots) => {
  expect(await load(chain, trusted)).toMatchObject({ keyStore: pem(`leaf.key ${sent}`), root: pem(roots) });
  expect(isAcceptedByOpenSsl(sent.split(" ")[0]!)).toBe(true);
});

test.each([
  ["leaf", "root", "its issuer is unknown"],
  ["leaf issuer", "old", "its issuer is unknown"],
  ["leaf expired-issuer", "root", "CN=issuer is valid only from"],
  ["leaf issuer expired-cross", "old", "CN=root is valid only from"],
  ["leaf not-ca", "root", "cannot be verified"],
  ["leaf issuer", "short-root", "path length constraint exceeded"],
  ["leaf constrained", "root", "permitted subtree violation"],
])("the chain [%s] is rejected with [%s], as by openssl verify", async (chain, trusted, reason) => {
  await expect(load(chain, trusted)).rejects.toThrow(reason);
  expect(isAcceptedByOpenSsl("leaf")).toBe(false);
});

test.each(["AES-256-CBC", "PBE-SHA1-3DES"])("servers and clients read PKCS #12 with %s", async (cipher) => {
  writeFileSync(at("chain"), pem("leaf issuer root"));
  const exported = `pkcs12 -export -passout file:password -keypbe ${cipher} -certpbe ${cipher}`;
  openssl(`${exported} -in chain -inkey leaf.key -out key.p12`);
  openssl(`${exported} -in root -nokeys -out trust.p12`);
  const paths = { cert: at("key.p12"), key: at("key.p12"), ca: null };
  const loaded = await loadOwnCertificate({ ...paths, passwordFile: at("password") }, []);
  expect(loaded).toMatchObject({ keyStore: pem("leaf.key leaf issuer"), root: pem("root") });
  await expect(loadOwnCertificate(paths, [])).rejects.toThrow("--tls-password-file is wrong or missing");

  const client = new Map([["security.protocol", "SSL"]]);
  for (const kind of ["key", "trust"])
    client.set(`ssl.${kind}store.location`, at(`${kind}.p12`)).set(`ssl.${kind}store.password`, PASSWORD);
  expect(clientPropertiesOf(client)).toMatchObject({ value: { tls: { ca: pem("root"), passphrase: PASSWORD } } });
  client.set("ssl.keystore.password", "wrong");
  expect(clientPropertiesOf(client)).toMatchObject({ message: expect.stringContaining("ssl.keystore.password") });
});

test.each(["pkey", "ec"])("a DER certificate is read, with a key that openssl %s encrypted", async (command) => {
  openssl(`${command} -in leaf.key -aes256 -passout file:password -out encrypted`);
  openssl("x509 -in self -outform DER -out self.der");
  const paths = { cert: at("self.der"), key: at("encrypted"), ca: null };
  expect((await loadOwnCertificate({ ...paths, passwordFile: at("password") }, [])).root).toBe(pem("self"));
  await expect(loadOwnCertificate(paths, [])).rejects.toThrow("check --tls-password-file");
});

test("status names the next certificates to expire, and damaged files", () => {
  const files = securityFiles(dir);
  mkdirSync(files.directory);
  writeFileSync(files.ownKeyStore, pem("leaf.key leaf expired-issuer"));
  writeFileSync(files.keyStoreOf("node-1"), pem("leaf.key leaf"));
  writeFileSync(files.trust, pem("root").slice(0, 100));
  expect(expiryLines(readExpiry(dir, Date.now()))).toEqual([
    expect.stringContaining("(EXPIRED): CN=issuer"),
    expect.stringContaining("(in 29 days): CN=leaf, renewed automatically"),
    expect.stringContaining("ca.pem is incomplete"),
  ]);
});
