import { PROCESS_ACTIONS } from "@vitrine/api";
import { expect, test } from "vitest";
import { readFromChild } from "./control-messages.ts";
import { unsupportedOn, actionConflict, actionsAllowedIn } from "./process-actions.ts";

test("a frozen process can be unfrozen, killed or restarted, and an exited one only restarted", () => {
  expect(actionsAllowedIn("frozen", "linux")).toEqual(["unfreeze", "kill", "restart"]);
  expect(actionsAllowedIn("exited", "linux")).toEqual(["restart"]);
});

test.each(["starting", "stopping"] as const)("UW5 a process that is %s can be restarted", (state) => {
  expect(actionConflict("restart", state, "broker 2")).toBe(null);
});

test("on Windows, freezing is unsupported, with a reason", () => {
  expect(actionsAllowedIn("running", "win32")).toEqual(["stop", "kill", "restart", "isolate"]);
  expect(unsupportedOn("win32").freeze).toContain("no signals to suspend and resume");
});

test("the error for an invalid action lists the available ones", () => {
  expect(actionConflict("kill", "running", "broker 2")).toBe(null);
  expect(actionConflict("rejoin", "running", "broker 2")).toBe(
    "cannot rejoin broker 2 while it is running; available actions: stop, kill, restart, freeze, isolate",
  );
});

test("malformed commands from the gateway are ignored", () => {
  for (const verb of PROCESS_ACTIONS) {
    const command = { verb, kind: "broker", id: 2, lent: true };
    expect(readFromChild({ type: "command", requestId: 1, command })).toEqual({
      type: "command",
      requestId: 1,
      command,
    });
  }
  const bad = [
    { verb: "explode", kind: "broker", id: 2 },
    { verb: "kill", kind: "gateway", id: 2 },
    { verb: "kill", kind: "broker" },
    null,
    "kill",
  ];
  for (const command of bad) expect(readFromChild({ type: "command", requestId: 1, command })).toBe(null);
  for (const message of [null, 7, "x", {}, { type: "what" }]) expect(readFromChild(message)).toBe(null);
});
