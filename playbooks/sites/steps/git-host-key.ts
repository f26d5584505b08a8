/** A git host that has changed its SSH key may be an impostor, so only a person accepts the new key. */
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { formatGitHostKey, parseGitHostKey } from "#core/settings/git-host-key.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { gitHostKeys, type GitHostKeys, type SshKey } from "#features/hosting/sites/ops/facts/git-host-keys.ts";
import { knownHost, type KnownHost } from "#features/hosting/sites/ops/known-host.ts";
import { toStepOutcome } from "#playbooks/steps/converge-step.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { siteChanges } from "./site-releases.ts";

/** A deploy that meets a git host. */
export interface DeployRequest {
  readonly cluster: Cluster;
  readonly site: string;
  /** Gives that deploy once more, without `hostkey`. */
  readonly command: string;
}

/** For reading the keys of a host, which may be slow to answer, and for storing one. */
const deadlineMs = 60_000;

const nameKey = ({ publicKey, fingerprint }: SshKey): string => `${fingerprint} (${publicKey.split(" ")[0]})`;
const nameKeys = (keys: readonly SshKey[]): string => joinWithAnd(keys.map(nameKey));

/** Says that a deploy cannot go on, with the button for a new key if the host has one. */
function refuseHost({ site, command }: DeployRequest, host: string, keys: GitHostKeys, problem: string): OpsError {
  const [offered] = keys.offered;
  const stored =
    keys.known.length === 0 ? `${site} has no stored key for that host.` : `Stored: ${nameKeys(keys.known)}.`;
  const failure = { code: "git_host_key", state: "The live site is unchanged." };
  if (offered === undefined || keys.known.some(({ publicKey }) => publicKey === offered.publicKey)) {
    const hint = `Check that the host can be reached, and run ${command}.`;
    return new OpsError({
      ...failure,
      message: `${problem} ${stored}`,
      hint,
      next: [{ command, label: "Deploy again" }],
    });
  }
  const accept = `${command} hostkey=${formatGitHostKey({ host, fingerprint: offered.fingerprint })}`;
  return new OpsError({
    ...failure,
    message: `${problem} ${stored} New: ${nameKey(offered)}.`,
    hint: `Somebody may be posing as that host. Accept the new key only if the host's owner has published its fingerprint: ${accept}`,
    next: [{ command: accept, label: "Accept the new key" }],
  });
}

/** @throws OpsError `git_host_key`, which names both keys */
export async function reportChangedKey(context: PlanContext, request: DeployRequest, host: string): Promise<never> {
  const { value } = await askWebServer(context, request.cluster, gitHostKeys({ site: request.site, host }));
  throw refuseHost(request, host, value, `The SSH key of ${host} has changed.`);
}

/** @throws OpsError `git_host_key` unless the host presents the key with this fingerprint */
function requireOffered(request: DeployRequest, hostkey: string, keys: GitHostKeys): SshKey {
  const { host, fingerprint } = parseGitHostKey(hostkey);
  const key = keys.offered.find((offered) => offered.fingerprint === fingerprint);
  if (key !== undefined) return key;
  throw refuseHost(request, host, keys, `${host} has not presented the SSH key ${fingerprint}.`);
}

/** What a plan says about accepting a key, and the entry with which it can already read the repository. */
export async function planHostKey(context: PlanContext, request: DeployRequest, hostkey: string) {
  const { cluster, site } = request;
  const { host } = parseGitHostKey(hostkey);
  const { value: keys } = await askWebServer(context, cluster, gitHostKeys({ site, host }));
  const key = requireOffered(request, hostkey, keys);
  const [have, want] = [nameKeys(keys.known), nameKey(key)];
  return {
    accepted: { site, host, publicKey: key.publicKey } satisfies KnownHost,
    sentence: `From now on, ${site} accepts only the SSH key ${want} of ${host}.`,
    warning:
      have !== want &&
      `Whoever holds that key controls the code that is deployed. Approve only if the owner of ${host} has published the key.`,
    changes: have === want ? [] : siteChanges(cluster, site, { field: `SSH key of ${host}`, have, want }),
  };
}

/** Stores the key that the plan has named, on the web server that fetches the code next. */
export function acceptHostKey(run: Run, request: DeployRequest, web: Node, hostkey: string): Promise<void> {
  const { cluster, site } = request;
  const { host, fingerprint } = parseGitHostKey(hostkey);
  return run.step(
    { name: "accept host key", title: `Accept the SSH key of ${host}`, node: web.name },
    async (context) => {
      const keys = await readFact(context, cluster, web, gitHostKeys({ site, host }), deadlineMs);
      const { publicKey } = requireOffered(request, hostkey, keys);
      const result = await convergeNode(
        context,
        cluster,
        web,
        desiredItem(knownHost, { site, host, publicKey }),
        deadlineMs,
      );
      return toStepOutcome(result, {
        changed: `Stored ${fingerprint}.`,
        unchanged: `${fingerprint} was already stored.`,
      });
    },
  );
}
