import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

test("the command prints an address and a key, and ends when it is told to", async () => {
  const main = fileURLToPath(new URL("../src/main.ts", import.meta.url));
  const child = spawn(process.execPath, [main, "--port", "0"], { stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(child, "exit");
  const [output] = await once(child.stdout, "data");
  expect(String(output)).toMatch(/AWS_ACCESS_KEY_ID=\w{20} AWS_SECRET_ACCESS_KEY=\S{40}\n/);
  const url = /http:\/\/127\.0\.0\.1:\d+/.exec(String(output))?.[0] ?? "";
  expect(await (await fetch(url)).text()).toContain("<Code>AccessDenied</Code>");
  child.kill("SIGTERM");
  expect(await ended).toEqual([0, null]);
});
