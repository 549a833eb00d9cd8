/** TLS settings. Each can be given for one listener with the prefix `listener.name.NAME.`. */
import type { ConfigDef } from "@vitrine/core";
import { className, flag, list, password, text } from "./notation.ts";

export const TLS: readonly ConfigDef[] = [
  text("ssl.protocol", "TLSv1.3", "Preferred TLS version.", { dynamic: true, ignored: true }),
  list("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "Enabled TLS versions.", { dynamic: true }),
  text("ssl.provider", null, "JVM security provider.", { dynamic: true, ignored: true }),
  list("ssl.cipher.suites", "", "Enabled cipher suites. If empty, all available suites are enabled.", {
    dynamic: true,
  }),
  text("ssl.client.auth", "none", "Whether clients must present a certificate: required, requested or none.", {
    oneOf: ["required", "requested", "none"],
    dynamic: true,
  }),
  text("ssl.keystore.type", "JKS", "Format of the key store. Vitrine detects PEM and PKCS12, and rejects JKS.", {
    dynamic: true,
  }),
  text("ssl.keystore.location", null, "Path of the key store file.", { dynamic: true }),
  password("ssl.keystore.password", null, "Password of the key store.", { dynamic: true }),
  password("ssl.keystore.key", null, "Private key in PEM.", { dynamic: true }),
  password("ssl.keystore.certificate.chain", null, "Certificate chain in PEM.", { dynamic: true }),
  password("ssl.key.password", null, "Password of the private key.", { dynamic: true }),
  text("ssl.keymanager.algorithm", "SunX509", "Algorithm of the key manager.", { dynamic: true, ignored: true }),
  text("ssl.truststore.type", "JKS", "Format of the trust store. Vitrine detects PEM and PKCS12, and rejects JKS.", {
    dynamic: true,
  }),
  text("ssl.truststore.location", null, "Path of the trust store file.", { dynamic: true }),
  password("ssl.truststore.password", null, "Password of the trust store.", { dynamic: true }),
  password("ssl.truststore.certificates", null, "Trusted certificates in PEM.", { dynamic: true }),
  text("ssl.trustmanager.algorithm", "PKIX", "Algorithm of the trust manager.", { dynamic: true, ignored: true }),
  text(
    "ssl.endpoint.identification.algorithm",
    "https",
    "Algorithm that verifies the host name against the certificate.",
    {
      dynamic: true,
      ignored: true,
    },
  ),
  text("ssl.secure.random.implementation", null, "Secure random number generator for TLS.", {
    dynamic: true,
    ignored: true,
  }),
  className("ssl.engine.factory.class", null, "TLS engine factory class.", { dynamic: true, ignored: true }),
  text("ssl.principal.mapping.rules", "DEFAULT", "Rules that map a certificate's distinguished name to a user name."),
  flag("ssl.allow.dn.changes", false, "Whether a replacement certificate may have a different distinguished name.", {
    ignored: true,
  }),
  flag(
    "ssl.allow.san.changes",
    false,
    "Whether a replacement certificate may have different subject alternative names.",
    { ignored: true },
  ),
];
