/** The identity of a requester, in Kafka's format: `User:alice`. */
export interface Principal {
  /** `User` for people and programs. */
  readonly type: string;
  readonly name: string;
}

/** The principal of an unauthenticated requester. */
export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/** Formats a principal as in ACLs, logs and the console: `User:alice`. */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}

/** Parses `User:alice`; null if the type prefix is missing. The name may contain further colons. */
export function readPrincipal(text: string): Principal | null {
  const colon = text.indexOf(":");
  return colon < 1 ? null : { type: text.slice(0, colon), name: text.slice(colon + 1) };
}
