import { expect, test } from "vitest";
import { Arguments } from "./arguments.ts";
import { entitiesOf } from "./config-arguments.ts";

const OPTIONS = [
  ...["entity-type", "entity-name", "topic", "broker", "group", "user", "client"].map((name) => `${name} NAME`),
  "entity-default",
  "broker-defaults",
  "user-defaults",
  "client-defaults",
];
const parse = (line: string) => entitiesOf(new Arguments(line.split(" "), OPTIONS));

test.each<[string, Record<string, string | null | undefined>]>([
  ["--entity-type topics", { topic: undefined }],
  ["--entity-type groups --entity-name billing", { group: "billing" }],
  ["--entity-default --entity-type brokers", { broker: null }],
  ["--entity-type users --entity-name ann --entity-type clients --entity-name shop", { user: "ann", client: "shop" }],
  ["--entity-type clients --entity-type users --entity-name shop --entity-default", { client: "shop", user: null }],
  ["--entity-type users --entity-name ann --entity-type clients", { user: "ann", client: undefined }],
  ["--entity-type users --entity-default --client shop", { user: null, client: "shop" }],
  ["--user ann --client-defaults", { client: null, user: "ann" }],
  ["--topic orders", { topic: "orders" }],
  ["--broker 0", { broker: "0" }],
  ["--broker-defaults", { broker: null }],
])("%s selects %j", (line, names) => {
  expect(parse(line)).toEqual(Object.entries(names).map(([type, name]) => ({ type, name })));
});

test.each([
  ["operand", "--entity-type is required"],
  ["--entity-type queues", "'queues' is not supported"],
  ["--entity-type users --entity-name ann --entity-name bob", "needs its own --entity-type"],
  ["--topic orders --user ann", "only a user and a client can be combined"],
  ["--user ann --user-defaults", "only a user and a client can be combined"],
  ["--client shop --user=", "The user name is empty"],
  ["--entity-type topics --entity-default", "There is no default topic"],
  ["--entity-type groups --entity-default", "There is no default group"],
  ["--broker -1", "A broker's name must be an integer from 0"],
])("%s is rejected", (line, message) => expect(() => parse(line)).toThrow(message));
