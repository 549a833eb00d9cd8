/** Defines the commands for users, ACLs and API tokens. Implementations are imported when a command runs. */
import { ACL_OPERATION_CODES, aclNames, type AclOperation } from "@vitrine/core";
import { type Command, InvalidArgumentError, Option } from "commander";
import { dataCommand, integer, run } from "./data-command.ts";
import { collect } from "./shared-options.ts";

const ROLES = ["viewer", "operator", "admin"];
const ROLE =
  "a preset of ACLs: viewer reads, operator also writes and manages topics and groups, admin may do everything";
const PASSWORD_FILE = "read the user's password from this file; - is standard input";

export function defineSecurityCommands(program: Command): void {
  defineUsers(program.command("users").description("list, add, change and delete users"));
  defineAcls(program.command("acls").alias("acl").description("list, add, delete and check ACLs"));
  defineTokens(program.command("tokens").description("list, create and revoke API tokens, and create page tokens"));
}

function defineUsers(users: Command): void {
  const load = () => import("../commands/security/users.ts");
  dataCommand(users, "list", "list the users that have a password or ACLs")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listUsers(api, options)));
  dataCommand(users, "add <name>", "create a user; generates and prints a password unless one is given")
    .alias("create")
    .addOption(new Option("--role <role>", ROLE).choices(ROLES))
    .option("--password-file <file>", PASSWORD_FILE)
    .addOption(
      new Option("--no-password", "for a user who signs in with OIDC or a certificate").conflicts("passwordFile"),
    )
    .action((name, options) => run(options, async (api) => (await load()).addUser(api, name, options)));
  dataCommand(users, "set <name>", "change a user's role or password")
    .addOption(new Option("--role <role>", ROLE).choices([...ROLES, "none"]))
    .option("--password-file <file>", PASSWORD_FILE)
    .addOption(new Option("--new-password", "generate and print a new password").conflicts("passwordFile"))
    .action((name, options) => run(options, async (api) => (await load()).setUser(api, name, options)));
  const removal = () => import("../commands/security/user-removal.ts");
  dataCommand(
    users,
    "disable <name>",
    "block a user and end its sessions and tokens; keeps its password and ACLs",
  ).action((name, options) => run(options, async (api) => (await removal()).disableUser(api, name, options)));
  dataCommand(users, "enable <name>", "let a disabled or deleted user authenticate again").action((name, options) =>
    run(options, async (api) => (await removal()).enableUser(api, name, options)),
  );
  dataCommand(users, "dependents <name>", "list the queues and SQL queries that run with a user's permissions").action(
    (name, options) => run(options, async (api) => (await removal()).listDependents(api, name, options)),
  );
  dataCommand(users, "transfer <name> <to>", "transfer a user's queues and SQL queries to another user").action(
    (name, to, options) => run(options, async (api) => (await removal()).transferDependents(api, name, to, options)),
  );
  dataCommand(users, "delete <name>", "delete a user with its ACLs and API tokens")
    .option("--transfer-to <user>", "first transfer its queues and SQL queries to this user")
    .option("--force", "do not offer to transfer its queues and SQL queries")
    .action((name, options) => run(options, async (api) => (await removal()).deleteUser(api, name, options)));
}

function defineAcls(acls: Command): void {
  const load = () => import("../commands/security/acls.ts");
  withResources(dataCommand(acls, "list [principal]", "list ACLs; with a resource, all that apply to it"))
    .alias("ls")
    .action((principal, options) => run(options, async (api) => (await load()).listAcls(api, principal, options)));
  withAcl(dataCommand(acls, "add <principal>", "add ACLs for a user such as billing, or for 'User:*'")).action(
    (principal, options) => run(options, async (api) => (await load()).addAcls(api, principal, options)),
  );
  const narrowing = [
    "topic",
    "group",
    "transactionalId",
    "subject",
    "cluster",
    "operation",
    "prefixed",
    "producer",
    "consumer",
    "deny",
    "host",
  ];
  withAcl(dataCommand(acls, "delete <principal>", "delete the ACLs that `add` creates with the same options"))
    .alias("remove")
    .addOption(new Option("--all", "delete all ACLs of the principal").conflicts(narrowing))
    .action((principal, options) => run(options, async (api) => (await load()).deleteAcls(api, principal, options)));
  withResources(
    dataCommand(acls, "check", "show whether an operation is allowed and which ACL decides; exits with 4 if denied"),
  )
    .argument("<principal>", "such as billing")
    .argument("<operation>", "such as read", operation)
    .option("--host <ip>", "the client's IP address")
    .action((principal, requested, options) =>
      run(options, async (api) => (await load()).checkAccess(api, principal, requested, options)),
    );
  dataCommand(acls, "denials", "list recently denied requests").action((options) =>
    run(options, async (api) => (await load()).listDenials(api, options)),
  );
}

function defineTokens(tokens: Command): void {
  const load = () => import("../commands/security/tokens.ts");
  dataCommand(tokens, "list", "list your API tokens; administrators see all")
    .alias("ls")
    .action((options) => run(options, async (api) => (await load()).listTokens(api, options)));
  withGrants(dataCommand(tokens, "create <name>", "create an API token with your permissions, or with the given ones"))
    .option("--days <n>", "days until it expires (default: 90)", integer(1))
    .action((name, options) => run(options, async (api) => (await load()).createToken(api, name, options)));
  dataCommand(tokens, "url <topic>", "create a token for the URL of a webhook or beacon; it only writes to this topic")
    .option("--name <label>", "its name in the token list", "URL token")
    .option("--days <n>", "days until it expires (default: 90)", integer(1))
    .option("--rate <n>", "records per second (default: 100)", integer(1))
    .action((topic, options) => run(options, async (api) => (await load()).createUrlToken(api, topic, options)));
  dataCommand(tokens, "page <topics...>", "create a short-lived token for a web page; a final * marks a topic prefix")
    .option("-o, --operation <names>", "read (default), write or describe; repeatable", operations)
    .option("-g, --group <name>", "a consumer group or queue that the page may join; repeatable", collect)
    .option("--key <key>", "only records with this key; repeatable", collect)
    .option("--key-prefix <prefix>", "only records whose key starts with this; repeatable", collect)
    .option("--subject <id>", "the visitor, which is added to its records as the header vitrine-sender")
    .option("--seconds <n>", "seconds until it expires (default: 300)", integer(1))
    .action((topics, options) => run(options, async (api) => (await load()).createPageToken(api, topics, options)));
  dataCommand(tokens, "revoke <id>", "revoke an API token or a URL token").action((id, options) =>
    run(options, async (api) => (await load()).revokeToken(api, id, options)),
  );
}

function withResources(command: Command): Command {
  return command
    .option("-t, --topic <name>", "a topic, or '*' for all; repeatable", collect)
    .option("-g, --group <name>", "a consumer group; repeatable", collect)
    .option("--transactional-id <id>", "a transactional id; repeatable", collect)
    .option("--subject <name>", "a Schema Registry subject; repeatable", collect)
    .option("--cluster", "the cluster");
}

function withGrants(command: Command): Command {
  return withResources(command)
    .option("-o, --operation <names>", "such as read,write or all; repeatable", operations)
    .option("--producer", "WRITE, DESCRIBE and CREATE on the topics; WRITE and DESCRIBE on the transactional ids")
    .option("--consumer", "READ and DESCRIBE on the topics; READ on the groups")
    .option("--prefixed", "the names are prefixes");
}

function withAcl(command: Command): Command {
  return withGrants(command)
    .addOption(new Option("--deny", "deny instead of allow").conflicts(["producer", "consumer"]))
    .option("--host <ip>", "only for clients at this IP address");
}

/** Accepts the spellings of Kafka's tools too: DescribeConfigs, describe-configs, DESCRIBE_CONFIGS. */
function operation(text: string): AclOperation {
  const names = aclNames(ACL_OPERATION_CODES);
  const found = names.find((name) => name.replaceAll("_", "") === text.trim().replaceAll(/[-_]/g, "").toUpperCase());
  if (found === undefined) throw new InvalidArgumentError(`Expected one of ${names.join(", ").toLowerCase()}.`);
  return found;
}

function operations(text: string, before: readonly AclOperation[] = []): AclOperation[] {
  return [...before, ...text.split(",").map(operation)];
}
