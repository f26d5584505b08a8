import type { Fact } from "../../../../core/cluster/fact.ts";
import { sendPython } from "../../../../core/cluster/node-program.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { unreadableFactError } from "../../../../core/cluster/unreadable-fact.ts";

/**
 * Why a node could not fence its peer now, as the fence agent reports it; `null` when it could.
 * Pacemaker itself asks its devices every few minutes only.
 * @param agent path of the fence agent
 * @param device id of the resource that is the peer's switch; its parameters are used
 */
export function fenceTrial(agent: string, device: string): Fact<string | null> {
  return {
    name: "fence trial",
    // On standard input an agent ignores what it does not know: that of an earlier version needs the address of the API.
    script: sh`plug=$(crm_resource --resource ${device} --get-parameter plug 2>&1) || { echo "$plug"; exit 0; }
url=$(crm_resource --resource ${device} --get-parameter api_url 2>/dev/null) || url=
printf 'action=monitor\nplug=%s\napi_url=%s\nstatus_timeout=10\n' "$plug" "$url" | ${agent} 2>&1 || true`,
    parse: parseTrial,
  };
}

const newAgent = sendPython("cluster/pair/programs/fence_linode.py");

/**
 * The same for an agent that is not installed yet.
 * @param plug number of the peer's Linode
 */
export function newAgentTrial(plug: number): Fact<string | null> {
  return {
    name: "new fence agent trial",
    script: sh`printf 'action=monitor\nplug=%s\nstatus_timeout=10\n' ${plug} | ${newAgent} 2>&1 || true`,
    parse: parseTrial,
  };
}

function parseTrial(output: string): string | null {
  if (/^Success: monitor$/m.test(output)) return null;
  const reason = /^fence_linode: (.+)$/m.exec(output)?.[1];
  if (reason === undefined) {
    throw unreadableFactError(`the fence agent did not answer: ${output.trim().slice(0, 200)}`);
  }
  return reason;
}
