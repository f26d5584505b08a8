import { readFile } from "node:fs/promises";
import { installPackages, missingTestPackages } from "../packages/lab/src/host-packages.ts";

/** Run by `npm run test:full` before everything else: installs the Debian packages that tests need, where it may. */
const system = await readFile("/etc/os-release", "utf8").catch(() => "");
if (!/^ID=debian$/m.test(system)) {
  console.log("This is not Debian, so nothing is installed. Tests are skipped when a program they need is missing.");
} else {
  const missing = await missingTestPackages();
  if (missing.length > 0 && process.getuid?.() !== 0) {
    console.log(`Only root can install packages. Without these, some tests are skipped: ${missing.join(" ")}.`);
  } else {
    await installPackages(missing, "the test command", (line) => console.log(line)).catch((error: Error) => {
      console.error(error.message);
      process.exitCode = 1;
    });
  }
}
