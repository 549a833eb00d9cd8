import { sharedCluster } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { MemoryEngine } from "../../test/memory-engine.ts";
import { memberLimit } from "../groups/member-sessions.ts";
import { DEFAULT_LIMITS } from "../options.ts";
import { PrincipalServices } from "./principal-services.ts";

const HOUR_MS = 3_600_000;
const user = (name: string | number) => ({ principal: { type: "User", name: String(name) } });

function create(): PrincipalServices {
  const context = { limits: DEFAULT_LIMITS, members: memberLimit(), closing: new AbortController().signal };
  return new PrincipalServices(sharedCluster(new MemoryEngine()), context, undefined);
}

test("idle services are evicted, unless they host a group member", () => {
  const services = create();
  const [alice, bob, carol] = ["alice", "bob", "carol"].map((name) => services.of(user(name), 0));
  Object.defineProperty(bob!.sessions, "isEmpty", { value: false });
  expect(services.of(user("carol"), HOUR_MS)).toBe(carol);
  expect([alice, bob, carol].map((held) => services.all().includes(held!))).toEqual([false, true, true]);
});

test("beyond 1,000 principals, the least recently used services are evicted", () => {
  const services = create();
  const [first, second] = Array.from({ length: 1_000 }, (_, index) => services.of(user(index), 0));
  services.of(user(0), 1);
  services.of(user("new"), 2);
  expect(services.all()).toHaveLength(1_000);
  expect([first, second].map((held) => services.all().includes(held!))).toEqual([true, false]);
});
