import { z } from "zod";
import type { Fact } from "../../../core/cluster/fact.ts";
import { desiredItem } from "../../../core/cluster/operation.ts";
import { includeScript, runScript, sh } from "../../../core/cluster/shell.ts";
import { aptConf, aptScripts } from "./apt.ts";
import { recordImageFiles } from "./facts/used-settings.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { sshdDropIn } from "./sshd.ts";

// Both marks end with the boot.
const checkedMark = "/run/nonet/first-updates-checked";
const restartMark = "/run/nonet/first-updates-installed";

const FirstUpdateState = z.enum(["set up", "unchecked", "needs restart", "current"]);

/**
 * How far a machine is with its first updates. It is `set up` once Nonet has installed the packages of a role, whatever the inventory
 * says: it may serve then, or would start their services with Debian's configuration at a restart.
 */
export const firstUpdateState: Fact<z.infer<typeof FirstUpdateState>> = {
  name: "first updates",
  script: sh`if [ -e ${aptConf} ] || [ -e ${sshdDropIn} ]; then echo set up
elif [ ! -e ${checkedMark} ]; then echo unchecked
elif [ -e ${restartMark} ]; then echo needs restart
else echo current; fi`,
  parse: (output) => FirstUpdateState.parse(output.trim()),
  simulate: () => "unchecked",
};

const { setUp, fetch, prepareUpgrade, aptGet } = aptScripts;

const firstUpdates = lineOperation({
  name: "first updates",
  state: z.strictObject({ isDue: z.boolean() }),
  key: () => "image",
  read: () => firstUpdateState.script,
  parse: (_want, line = "") => ({ isDue: firstUpdateState.parse(line) === "unchecked" }),
  apply: () => [
    runScript(sh`${setUp}
${fetch}
if [ -n "$(dpkg --audit)" ]; then pending='Inst '; else pending=$(${aptGet} --simulate --with-new-pkgs upgrade); fi
if printf '%s\n' "$pending" | grep -q '^Inst '; then
  touch ${restartMark}
  ${prepareUpgrade}
  ${aptGet} --with-new-pkgs upgrade
  apt-get clean
fi
${includeScript(recordImageFiles)}
touch ${checkedMark}`),
  ],
});

/** A new machine with all updates since its image was made; no package is removed for them. One that is set up stays as it is. */
export const updatedImage = desiredItem(firstUpdates, { isDue: false });
