/** Finds the ACLs for a resource and a principal in a time that does not depend on the number of ACLs. */
import { type Acl, type AclResourceType, canonicalAddress } from "@vitrine/core";

export interface IndexedAcl {
  readonly acl: Acl;
  /** The ACL's host in the form of `Principal.host`. */
  readonly host: string;
}

/** The ACLs of one resource pattern, by principal. */
export type PatternAcls = ReadonlyMap<string, readonly IndexedAcl[]>;

interface TypeIndex {
  readonly literal: Map<string, Map<string, IndexedAcl[]>>;
  readonly prefixed: Map<string, Map<string, IndexedAcl[]>>;
  readonly prefixLengths: Set<number>;
}

export class AclIndex {
  readonly #byType = new Map<AclResourceType, TypeIndex>();
  readonly #byPrincipal = new Map<string, IndexedAcl[]>();

  constructor(acls: Iterable<Acl>) {
    for (const acl of acls) {
      const indexed = { acl, host: acl.host === "*" ? "*" : (canonicalAddress(acl.host) ?? acl.host) };
      const index = entryOf(this.#byType, acl.resourceType, emptyIndex);
      const isPrefix = acl.patternType === "PREFIXED";
      if (isPrefix) index.prefixLengths.add(acl.resourceName.length);
      const ofPattern = entryOf(isPrefix ? index.prefixed : index.literal, acl.resourceName, () => new Map());
      entryOf<string, IndexedAcl[]>(ofPattern, acl.principal, () => []).push(indexed);
      entryOf(this.#byPrincipal, acl.principal, () => []).push(indexed);
    }
  }

  /** The patterns that cover a resource: its name, its prefixes and the wildcard. */
  covering(type: AclResourceType, name: string): PatternAcls[] {
    const index = this.#byType.get(type);
    const found: PatternAcls[] = [];
    if (index === undefined) return found;
    const literal = index.literal.get(name);
    if (literal) found.push(literal);
    for (const length of index.prefixLengths) {
      const prefixed = length <= name.length ? index.prefixed.get(name.slice(0, length)) : undefined;
      if (prefixed) found.push(prefixed);
    }
    const wildcard = index.literal.get("*");
    if (wildcard) found.push(wildcard);
    return found;
  }

  ofPrincipal(principal: string): readonly IndexedAcl[] {
    return this.#byPrincipal.get(principal) ?? [];
  }

  /** One ACL of each resource pattern. */
  *patterns(): Iterable<Acl> {
    for (const { literal, prefixed } of this.#byType.values())
      for (const ofPattern of [...literal.values(), ...prefixed.values()])
        yield ofPattern.values().next().value![0]!.acl;
  }
}

function emptyIndex(): TypeIndex {
  return { literal: new Map(), prefixed: new Map(), prefixLengths: new Set() };
}

function entryOf<Key, Value>(map: Map<Key, Value>, key: Key, create: () => Value): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = create()));
  return value;
}
