import { lazyCloud } from "#cloud/lazy-cloud.ts";
import { missingScopeError, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { Secret } from "#core/util/secret.ts";
import { Environment, SafeApiUrl } from "#config/config-schema.ts";
import { checkToken } from "./answers.ts";
import type { Setup } from "./setup.ts";
import { plainMessages } from "#core/util/schema-messages.ts";

const linodeToken = `Linode
Create two API tokens at https://cloud.linode.com/profile/tokens
The first is for Nonet. Give it Linodes, IPs and Object Storage Read/Write, and Events and Account Read Only.
Tokens expire after six months by default; Nonet warns four weeks before.`;
const fenceToken =
  "The second token lets the cluster power off a failed node (fencing). It is stored on the monitoring node, so give it Linodes Read/Write and nothing else. If it belongs to another user, set its expiry to Never: Nonet cannot see when it expires.";

/** All that a token on nodes may do. */
const fenceScopes: readonly string[] = ["linodes:read_write", "linodes:*"];

/** Linode's API with Nonet's token. */
export interface Linode {
  readonly cloud: Cloud;
  /** The address from which the token's owner last signed in to Linode, if Linode tells. */
  loginAddress(): Promise<string | undefined>;
}

type TokenSetup = Pick<Setup, "interview" | "env" | "secrets">;

/** Opens Linode's API with a token. */
function openApi(env: Setup["env"]) {
  const given = env["LINODE_API_URL"] || undefined;
  const { error } = SafeApiUrl.optional().safeParse(given, plainMessages);
  if (error !== undefined)
    throw new OpsError({ code: "bad_config", message: `\`LINODE_API_URL\`: ${error.issues[0]?.message}.` });
  const baseUrl = Environment.shape.LINODE_API_URL.parse(given);
  return { baseUrl, open: (token: string) => lazyCloud({ token: new Secret(checkToken(token)), baseUrl }) };
}

/** Asks for the token of Nonet itself. */
export async function askOwnToken(
  { interview, env, secrets }: TokenSetup,
  context: CloudContext,
  explanation?: string,
): Promise<Cloud> {
  const { open } = openApi(env);
  const { cloud } = await interview.ask({
    name: "LINODE_TOKEN",
    text: "Nonet's token",
    ...(explanation !== undefined && { explanation }),
    usual: env["LINODE_TOKEN"],
    async check(token) {
      const found = open(token);
      const account = await found.whoAmI(context);
      if (account.missing.length > 0) throw missingScopeError(account.missing);
      secrets["LINODE_TOKEN"] = token;
      return { cloud: found, account };
    },
    describe: ({ account: { username, blind, missingForBackups } }) =>
      [
        `user ${username}`,
        ...(missingForBackups.length === 0
          ? []
          : [`without ${joinWithAnd(missingForBackups)}, there can be no backups at Linode`]),
        ...(blind.length === 0 ? [] : [`without ${joinWithAnd(blind)}, maintenance is not announced`]),
      ].join("; "),
  });
  return cloud;
}

/** Asks for both API tokens. */
export async function askLinodeTokens(setup: Setup, context: CloudContext): Promise<Linode> {
  const { interview, env, secrets } = setup;
  const { baseUrl, open } = openApi(env);
  const cloud = await askOwnToken(setup, context, linodeToken);
  await interview.ask({
    name: "LINODE_FENCE_TOKEN",
    text: "Fencing token",
    explanation: fenceToken,
    usual: env["LINODE_FENCE_TOKEN"],
    async check(token) {
      const { scopes } = await open(token).whoAmI(context);
      const excess = (scopes ?? []).filter((scope) => !fenceScopes.includes(scope));
      const canFence = scopes === null || scopes.length > excess.length;
      if (!canFence || excess.length > 0) {
        const fault = canFence ? `also has access to ${joinWithAnd(excess)}` : "is not allowed to power off Linodes";
        throw new OpsError({
          code: "bad_token",
          message: `This token ${fault}.`,
          hint: "Create one with Linodes Read/Write and nothing else.",
        });
      }
      secrets["LINODE_FENCE_TOKEN"] = token;
      if ((await open(token).readGrants(context)) !== null)
        interview.warn(
          "The fencing token belongs to a restricted user: grant that user Read/Write on each database and storage node as soon as it exists.",
        );
      return scopes;
    },
    describe: (scopes) => scopes?.join(" ") ?? "scopes unknown",
  });
  return {
    cloud,
    async loginAddress() {
      const { readLoginAddress } = await import("#cloud/logins.ts");
      const token = new Secret(secrets["LINODE_TOKEN"] ?? "");
      return readLoginAddress({ token, baseUrl }, context).catch(() => undefined);
    },
  };
}
