/** A test cluster with an authorizer. Requests are the super user's unless they are made inside `as`. */
import { type Acl, aclCodes, type Principal } from "@vitrine/core";
import { ApiKey, newCreateAclsRequest, newDeleteAclsRequest } from "@vitrine/protocol/types";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

export const ADMIN: Principal = { type: "User", name: "admin", host: "10.0.0.1" };
export const ALICE: Principal = { type: "User", name: "alice", host: "10.0.0.1" };

/** `READ TOPIC orders`, `DENY ALL GROUP billing*` (prefixed) or `ALTER CLUSTER`, by default for Alice. */
export function acl(text: string, fields: Partial<Acl> = {}): Acl {
  const [operation, resourceType, name = "kafka-cluster"] = text.replace(/^DENY /, "").split(" ");
  const isPrefix = name !== "*" && name.endsWith("*");
  return {
    principal: "User:alice",
    host: "*",
    permission: text.startsWith("DENY ") ? "DENY" : "ALLOW",
    operation: operation as Acl["operation"],
    resourceType: resourceType as Acl["resourceType"],
    resourceName: isPrefix ? name.slice(0, -1) : name,
    patternType: isPrefix ? "PREFIXED" : "LITERAL",
    ...fields,
  };
}

export class SecuredCluster extends SmallCluster {
  readonly client = new TestClient(this);

  constructor(properties: Readonly<Record<string, string>> = {}) {
    super(
      {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:admin",
        "offsets.topic.num.partitions": "1",
        "transaction.state.log.num.partitions": "1",
        ...properties,
      },
      {
        scramKeys: (_mechanism, salted) => ({ storedKey: salted, serverKey: salted }),
        compileTopicRegex: (regex) => ({ ok: true, matches: (name) => new RegExp(`^(?:${regex})$`).test(name) }),
      },
    );
    this.principal = ADMIN;
  }

  /** A broker that must forward controller requests. */
  get follower(): number {
    return (this.controllerId % 3) + 1;
  }

  as<Result>(principal: Principal, run: () => Result): Result {
    const before = this.principal;
    this.principal = principal;
    try {
      return run();
    } finally {
      this.principal = before;
    }
  }

  /** Replaces all ACLs, and waits until every node has them. */
  setAcls(...acls: readonly (string | Acl)[]): void {
    const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
    const filters = [{ ...any, resourceNameFilter: null, principalFilter: null, hostFilter: null }];
    const creations = acls.map((one) => {
      const { patternType, ...codes } = aclCodes(typeof one === "string" ? acl(one) : one);
      return { ...codes, resourcePatternType: patternType };
    });
    this.as(ADMIN, () => {
      this.client.call(this.follower, ApiKey.DeleteAcls, 3, newDeleteAclsRequest({ filters }));
      this.client.call(this.follower, ApiKey.CreateAcls, 3, newCreateAclsRequest({ creations }));
    });
    const { offset } = this.broker(this.controllerId).image;
    this.until(() => this.nodes.values().every(({ broker }) => broker.image.offset >= offset), "the ACLs to arrive");
  }

  /** The denials of all nodes, such as `User:alice READ TOPIC orders`. */
  denials(): string[] {
    const denials = [...this.nodes.values()].flatMap(({ broker }) => broker.access.denials.list());
    return denials.map((one) => `${one.principal} ${one.operation} ${one.resourceType} ${one.resourceName}`);
  }
}
