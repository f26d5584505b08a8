import { hasSecondNetwork } from "#playbooks/cluster/steps/missing-safeguards.ts";
import { listWithoutAdminRegion } from "#config/admin-region.ts";
import type { Cloud, CloudContext } from "#core/cluster/cloud.ts";
import { Blueprint, ClusterName } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithOr } from "#core/util/format.ts";
import { listAccountWarnings } from "./account.ts";
import { parseAnswer, splitList } from "./answers.ts";
import { askBackups } from "./backups.ts";
import type { ClusterChoices } from "./choices.ts";
import { findOwnAddress } from "./own-address.ts";
import type { Linode } from "./linode.ts";
import { askRegions } from "./regions.ts";
import type { Setup } from "./setup.ts";
import { askCertificates, askDomains } from "./site.ts";
import { describeCost, sizeOf, sizes, withPlans } from "./sizes.ts";

/** Asks where the cluster is, how large, what it serves, and who reaches it. */
export async function askCluster(setup: Setup, linode: Linode, context: CloudContext): Promise<ClusterChoices> {
  const { interview, config } = setup;
  const { cloud } = linode;
  const { clusters } = config.current;
  interview.say("\nCluster");
  const name = await interview.ask({
    name: "--name",
    text: "Name of the cluster",
    isDerived: clusters.length <= 1,
    usual: clusters[0]?.name ?? "prod",
    check: (answer) => parseAnswer(ClusterName, answer),
    describe: (chosen) => `Its name is ${chosen} (--name sets up another one)`,
  });
  const known = clusters.find((cluster) => cluster.name === name);
  const blueprint = known ?? Blueprint.parse({ name, operators: ["192.0.2.1/32"] });
  const isAdminNamed =
    known !== undefined && !listWithoutAdminRegion({ clusters: config.entries("clusters") }).includes(name);
  const regions = await askRegions(interview, blueprint, cloud, context, isAdminNamed);
  const size = await askSize(setup, { ...blueprint, regions }, cloud, context);
  const chosen = { ...(size === null ? blueprint : withPlans(blueprint, size)), regions };
  for (const warning of await listAccountWarnings(cloud, chosen, context)) interview.warn(warning);
  return {
    name,
    regions,
    plans: size ?? undefined,
    domains: await askDomains(interview, blueprint),
    certificates: await askCertificates(interview, blueprint),
    backup: await askBackups(interview, chosen, cloud, context, known !== undefined),
    operators: await askOperators(setup, linode, known?.operators),
  };
}

/** Returns the plans of the chosen size; `null` to keep those that the cluster has. */
async function askSize({ interview }: Setup, blueprint: Blueprint, cloud: Cloud, context: CloudContext) {
  const current = sizeOf(blueprint);
  const choices = { ...sizes, ...(current === undefined ? { "as it is": null } : {}) };
  const offers = Object.entries(choices).map(async ([size, plans]) => {
    const cost = await describeCost(cloud, plans === null ? blueprint : withPlans(blueprint, plans), context);
    return { size, plans, cost };
  });
  const priced = await Promise.all(offers);
  const chosen = await interview.ask({
    name: "--size",
    text: "Size",
    table: priced.map(({ size, cost }) => [size, ...cost]),
    usual: current ?? "as it is",
    check(answer) {
      const offer = priced.find(({ size }) => size === answer.toLowerCase());
      if (offer !== undefined) return offer;
      throw new OpsError({ code: "bad_answer", message: `Answer ${joinWithOr(Object.keys(choices))}.` });
    },
    describe: ({ cost }) => cost[1],
  });
  return chosen.plans;
}

/** Asks for the networks that reach SSH on the nodes. */
async function askOperators({ interview, env }: Setup, linode: Linode, known: readonly string[] | undefined) {
  const own = findOwnAddress(env["SSH_CONNECTION"]);
  // A guess, so only for people, and not on a server that they reach from elsewhere.
  const isHere = interview.isInteractive && env["SSH_CONNECTION"] === undefined;
  const guess = known === undefined && own === undefined && isHere ? await linode.loginAddress() : undefined;
  const source = guess === undefined ? "" : ` You last signed in to Linode from ${guess}.`;
  const usual = known?.join(" ") ?? own ?? guess;
  const operators = await interview.ask({
    name: "--operators",
    text: "Networks that may reach the nodes by SSH",
    explanation: `Enter this machine's public address, and a second network that you can always use, such as an office or another server. All other networks are blocked. If you enter only this machine's address and it changes, Nonet is locked out of the nodes. You can add the second network later.${source}`,
    usual,
    check: (answer) =>
      splitList(answer).map((network) => {
        const sized = addPrefix(network);
        const parsed = Blueprint.shape.operators.safeParse([sized]);
        if (parsed.success) return sized;
        throw new OpsError({
          code: "bad_answer",
          message: `“${network}” is not a network address.`,
          hint: "Write one like 198.51.100.7 or 198.51.100.0/24.",
        });
      }),
    describe: (networks) => networks.join(", "),
  });
  // The question has said what its proposal risks.
  const isProposed =
    operators.join() ===
    splitList(usual ?? "")
      .map(addPrefix)
      .join();
  const wasAsked = interview.isInteractive && !interview.isGiven("--operators");
  if (!hasSecondNetwork({ operators }) && !(wasAsked && isProposed))
    interview.warn(
      "If this machine's address changes, as it does at home, Nonet is locked out of the nodes. Add a second IPv4 network to “operators”.",
    );
  return operators;
}

/** An address alone is a network of one. */
const addPrefix = (network: string): string =>
  network.includes("/") ? network : `${network}/${network.includes(":") ? 128 : 32}`;
