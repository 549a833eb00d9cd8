/** Creates a certificate authority and issues certificates. All keys are P-256, and all results are PEM. */
// oxlint-disable-next-line import/no-unassigned-import -- the X.509 library needs this polyfill when it loads
import "reflect-metadata";
import { createPrivateKey, KeyObject, randomBytes } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

export interface KeyAndCertificate {
  /** PKCS #8, unencrypted. */
  readonly key: string;
  readonly certificate: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  /** Host names and IP addresses. A certificate without any can identify only a client. */
  readonly hosts: readonly string[];
  /** Days from now. Default: 825, the longest period that Apple's systems accept, or 795 if it is backdated. */
  readonly validDays?: number;
  /** Valid from 30 days ago instead of an hour ago, for hosts whose clocks are far behind. */
  readonly isBackdated?: boolean | undefined;
}

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3_650;
const CERTIFICATE_DAYS = 825;
/** Every certificate is valid from this long ago, for hosts whose clocks are slightly behind. */
const CLOCK_TOLERANCE_MS = 3_600_000;
/** An authority is always backdated, because it is never reissued, and its period has no limit. */
const BACKDATE_DAYS = 30;

export async function createAuthority(commonName: string): Promise<KeyAndCertificate> {
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...commonFields(AUTHORITY_DAYS, true),
    name: [{ CN: [commonName] }],
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return exported(keys.privateKey, certificate);
}

export async function issueCertificate(
  authority: KeyAndCertificate,
  { commonName, hosts, validDays, isBackdated = false }: CertificateRequest,
): Promise<KeyAndCertificate> {
  const issuer = new x509.X509Certificate(authority.certificate);
  const issuerKey = createPrivateKey(authority.key).export({ type: "pkcs8", format: "der" });
  const keys = await generateKeys();
  const names = [...new Set(hosts)].map((value) => ({ type: isIP(value) ? ("ip" as const) : ("dns" as const), value }));
  const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
  const certificate = await x509.X509CertificateGenerator.create({
    ...commonFields(validDays ?? CERTIFICATE_DAYS - (isBackdated ? BACKDATE_DAYS : 0), isBackdated),
    subject: [{ CN: [commonName] }],
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey("pkcs8", issuerKey, ALGORITHM, false, ["sign"]),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(names.length > 0 ? [serverAuth, clientAuth] : [clientAuth]),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return exported(keys.privateKey, certificate);
}

function generateKeys() {
  return crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

function commonFields(validDays: number, isBackdated: boolean) {
  const nowMs = Date.now();
  return {
    // The first byte keeps the number positive and its length constant.
    serialNumber: `01${randomBytes(15).toString("hex")}`,
    notBefore: new Date(nowMs - (isBackdated ? BACKDATE_DAYS * DAY_MS : CLOCK_TOLERANCE_MS)),
    notAfter: new Date(nowMs + validDays * DAY_MS),
    signingAlgorithm: ALGORITHM,
  };
}

function exported(key: Parameters<typeof KeyObject.from>[0], certificate: x509.X509Certificate): KeyAndCertificate {
  return {
    key: KeyObject.from(key).export({ type: "pkcs8", format: "pem" }).toString(),
    certificate: `${certificate.toString("pem")}\n`,
  };
}
