// @module-tag full
import { execFile } from "node:child_process";
import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

const program = resolve("packages/node-programs/storage/fence_peer.sh");

/** What DRBD's handler gets to see when `cibadmin` answers this, and with which status. */
async function ask(answer: string, status = 0): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "nonet-fence-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [cibadmin, handler] = [join(folder, "cibadmin"), join(folder, "handler")];
  await writeFile(cibadmin, `#!/bin/sh\necho "asked with $*" >&2\ncat <<'END'\n${answer}\nEND\nexit ${status}\n`);
  // As DRBD's own handler does it.
  await writeFile(handler, `#!/bin/bash\ncib_xml=$( set +x; cibadmin -Q -t 1 2>&1 ); echo "$? $1 $cib_xml"\n`);
  await Promise.all([cibadmin, handler].map((file) => chmod(file, 0o755)));
  const env = { PATH: `${folder}${delimiter}${process.env["PATH"] ?? ""}` };
  const { stdout } = await promisify(execFile)("bash", [program, handler, "--role"], { env });
  return stdout;
}

it("tells DRBD's handler in words whether a node is a member", async () => {
  const states = `<cib crm_feature_set="3.20.0">
    <node id="2" uname="nfs2"/>
    <node_state id="2" uname="nfs2" in_ccm="0" crmd="0" join="down" expected="down">
    <node_state id="1" uname="nfs1" in_ccm="1797800632" crmd="1797800633" join="member" expected="member">
    <nvpair name="master" value="10000" in_ccm="0"/>`;
  expect(await ask(states)).toBe(`0 --role asked with -Q -t 1
<cib crm_feature_set="3.20.0">
    <node id="2" uname="nfs2"/>
    <node_state id="2" uname="nfs2" in_ccm="false" crmd="offline" join="down" expected="down">
    <node_state id="1" uname="nfs1" in_ccm="true" crmd="online" join="member" expected="member">
    <nvpair name="master" value="10000" in_ccm="0"/>
`);
});

it("leaves the words of an older Pacemaker, and its failures", async () => {
  const state = `<node_state id="2" uname="nfs2" in_ccm="false" crmd="offline" expected="down"/>`;
  expect(await ask(state)).toContain(`\n${state}\n`);
  expect(await ask("Timer expired", 124)).toMatch(/^124 --role /);
});
