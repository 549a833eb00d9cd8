import { EventEmitter, once } from "node:events";
import { writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import timers from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { temporaryDirectory } from "../../../test/temporary-directory.ts";
import { prepareFirstAdmin } from "./first-admin.ts";

/** Fake timers do not cover `node:timers/promises`. Each delay emits `sleep`, and lasts until the test emits `wake`. */
function manualClock(): EventEmitter {
  const clock = new EventEmitter();
  const delay = vi.spyOn(timers, "setTimeout").mockImplementation(() => {
    clock.emit("sleep");
    return once(clock, "wake");
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    delay.mockRestore();
    syncBuiltinESMExports();
  });
  return clock;
}

test("each content of the administrator file sets the password once", async () => {
  const node = await startBroker();
  onTestFinished(() => node.stop());
  const clock = manualClock();
  const first = { username: "admin", password: "first-password" };
  const file = join(temporaryDirectory({ "admin.json": first }), "admin.json");
  const passwords: (string | null)[] = [];
  const onPassword = (password: string | null) => void passwords.push(password);
  void prepareFirstAdmin(file)({ broker: node.broker, logger() {}, applies: true, onPassword });
  await once(clock, "sleep");

  /** Returns the password that is then reported: null if the broker's credentials do not match the file. */
  async function replaceWith(content: object) {
    writeFileSync(file, JSON.stringify(content));
    while (passwords.length === 0) {
      clock.emit("wake");
      await once(clock, "sleep");
    }
    return passwords.pop();
  }
  expect(await replaceWith(first)).toBe("first-password");
  expect(await replaceWith({ ...first, password: "second-password" })).toBe("second-password");
  expect(await replaceWith(first)).toBeNull();
  expect(await replaceWith({ ...first, id: "again" })).toBe("first-password");
  expect(await replaceWith({ ...first, username: "root" })).toBe("first-password");
});
