/** Compares certificates' validity periods with this machine's clock. */
import type { X509Certificate } from "node:crypto";

export const isCurrent = ({ validFromDate, validToDate }: X509Certificate) =>
  validFromDate.getTime() <= Date.now() && Date.now() < validToDate.getTime();

/** The certificate if it is outside its period, or else its issuer if no copy of that is within its own. */
export function outdatedOf(certificate: X509Certificate, known: readonly X509Certificate[]): X509Certificate | null {
  if (!isCurrent(certificate)) return certificate;
  const issuers = known.filter((other) => certificate.checkIssued(other));
  return issuers.some(isCurrent) ? null : (issuers[0] ?? null);
}

/** Includes the clock's reading, because either the certificate or the clock may be wrong. */
export function describeOutdated({ ca, subject, validFromDate: from, validToDate: to }: X509Certificate): string {
  const now = new Date();
  return (
    `the ${ca ? "CA" : "certificate"} ${subject?.replaceAll("\n", ", ") ?? "without a subject"} ` +
    `${now < from ? "is not yet valid" : "has expired"}: it is valid from ${from.toISOString()} to ` +
    `${to.toISOString()}, and this machine's clock reads ${now.toISOString()}`
  );
}
