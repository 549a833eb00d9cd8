/** The identity of a requester, in Kafka's format: `User:alice`. */
export interface Principal {
  /** `User` for people and programs. */
  readonly type: string;
  readonly name: string;
}

/** Whoever did not say who it is. */
export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/** `User:alice`, as ACLs, logs and the console have it. */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}

/** Reads `User:alice`; null where there is no type in front. A name may hold further colons. */
export function readPrincipal(text: string): Principal | null {
  const colon = text.indexOf(":");
  return colon < 1 ? null : { type: text.slice(0, colon), name: text.slice(colon + 1) };
}
