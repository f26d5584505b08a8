import { get } from "node:http";
import { text } from "node:stream/consumers";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { deployRelease } from "#playbooks/sites/steps/deploy-release.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { converge, type Stage } from "#core/cluster/converge.ts";
import { withFencingToken } from "#core/run/fencing-token.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { Result, Run } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { plainText } from "#core/util/text.ts";
import type { ClusterSecrets, KeyPair } from "#core/cluster/secrets.ts";
import type { Services } from "#core/run/services.ts";
import type { Target } from "#core/cluster/target.ts";
import { mountStage } from "#cluster/storage/desired/content.ts";
import { dbStages } from "#roles/db.ts";
import { accountStage } from "#cluster/database/desired/db-accounts.ts";
import { contentStages, webStages } from "#roles/web.ts";
import { report } from "#test/harness/lab/open-lab.ts";

const never = new AbortController().signal;
const context = { signal: never, shutdownSignal: never, report };

/**
 * Makes a machine the only web server of a cluster, with the database of the sites beside it and the storage on its own disk; everything
 * that sites meet is as on a node.
 */
export async function openWebServer(
  cluster: Cluster,
  secrets: ClusterSecrets,
  {
    target,
    inside,
    deployKey,
  }: { readonly target: Target; readonly inside: (script: string) => string; readonly deployKey: KeyPair },
) {
  const token = { run: "trial", epoch: 1, storeId: "trial", actor: "trial" };
  const connect = withFencingToken(() => target, token);
  const [web] = nodesWith(cluster, "web");
  const [db] = nodesWith(cluster, "db");
  if (web === undefined || db === undefined) throw new TypeError("the cluster has neither web server nor database");
  const bring = (stages: readonly Stage[]) =>
    converge(connect("trial", web), stages, { ...context, deadlineMs: 600_000 });

  const settings = dbStages(cluster, db, secrets)
    .flatMap(({ items }) => items)
    .filter(({ operation, want }) => operation.name === "file" && JSON.stringify(want).includes("92-nonet-site.cnf"));
  inside("printf '[mariadbd]\\nbind-address = 0.0.0.0\\nskip-name-resolve\\n' >/etc/mysql/mariadb.conf.d/90-trial.cnf");
  await bring([{ name: "settings", items: settings }]);
  inside("systemctl restart mariadb");
  await bring([accountStage(cluster, secrets)]);
  report("The databases of the sites are there.");
  const onStorage = contentStages(cluster, web, secrets).filter((stage) => stage !== mountStage);
  await bring([...webStages(cluster, web, secrets), ...onStorage]);
  report("The web server serves its sites.");

  const unused = () => Promise.reject(new TypeError("a trial has no such service"));
  const vault = {
    deployKey: () => Promise.resolve(deployKey),
    siteSettings: {
      read: () => Promise.resolve(null),
      save: unused,
      applicationKey: () => Promise.resolve(new Secret(Buffer.alloc(32, "k").toString("base64"))),
    },
  } as unknown as Services["vault"];
  const clock = { now: () => Date.now(), monotonic: () => Date.now(), sleep: () => Promise.resolve() };
  const services = { connect, vault, clock } as unknown as Services;
  let runs = 0;
  /** Deploys as `/site deploy` does. */
  const deploy = async (site: HostedSite): Promise<Result> => {
    const run: Run = {
      ...{ id: `trial-${(runs += 1)}`, actor: "trial", services, ask: unused },
      async step({ title }, work) {
        const { sentence, value } = await work({ ...context, services });
        report(`  ${title}: ${plainText(sentence)}`);
        return value as never;
      },
      parallel: (items, work) => Promise.all(items.map(work)),
    };
    return deployRelease(run, cluster, site);
  };
  return { deploy };
}

/** Asks for a page as a balancer does for a visitor. */
export async function visitPage(
  host: string,
  path: string,
): Promise<{ readonly status: number; readonly text: string }> {
  const headers = { host, "x-forwarded-proto": "https" };
  const [response] = (await once(get({ host: "127.0.0.1", path, headers }), "response")) as [IncomingMessage];
  return { status: response.statusCode ?? 0, text: await text(response) };
}
