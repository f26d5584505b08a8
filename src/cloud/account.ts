import { getAccountSettings, getImages, getPersonalAccessTokens } from "@linode/api-v4";
import { z } from "zod";
import type { Cloud } from "../core/cloud.ts";
import { type LinodeClient, requestRaw } from "./client.ts";
import { hasCode } from "./errors.ts";
import { accountSettingsSchema, imageSchema, apiTokenSchema } from "./schemas.ts";
import type { Secret } from "../core/secret.ts";
import { buildScopes, announcementScopes, storageScopes, missingScopes } from "./scopes.ts";

/** See `Cloud.findImage`. */
export async function findImage(client: LinodeClient, id: string): ReturnType<Cloud["findImage"]> {
  // Reading a single one takes a scope, the list none.
  const images = await client.all("list the images", imageSchema, (params) => getImages(params, { is_public: true }));
  return images.find((image) => image.id === id) ?? null;
}

/** See `Cloud.allowsConfigInterfaces`. */
export async function allowsConfigInterfaces(client: LinodeClient): Promise<boolean | null> {
  try {
    const settings = await client.call("read the settings of the account", accountSettingsSchema, getAccountSettings);
    return settings.interfaces_for_new_linodes !== "linode_only";
  } catch (error) {
    if (hasCode(error, "cloud_scope") || hasCode(error, "cloud_forbidden")) return null;
    throw error;
  }
}

const profileSchema = z.object({ profile: z.object({ username: z.string() }), scopes: z.string().nullable() });

/** See `Cloud.whoAmI`. */
export async function whoAmI(client: LinodeClient): ReturnType<Cloud["whoAmI"]> {
  const answer = await client.call("check the API token", profileSchema, async () => {
    // Not `getProfile`: it drops the headers, and the scopes of the token are in one.
    const { data: profile, headers } = await requestRaw("GET", "/profile");
    const scopes: unknown = headers["x-oauth-scopes"];
    return { profile, scopes: typeof scopes === "string" ? scopes : null };
  });
  const scopes = answer.scopes?.split(/[\s,]+/).filter((scope) => scope !== "") ?? null;
  return {
    username: answer.profile.username,
    scopes,
    missing: missingScopes(buildScopes, scopes),
    blind: missingScopes(announcementScopes, scopes),
    missingForBackups: missingScopes(storageScopes, scopes),
  };
}

/** See `Cloud.findToken`. */
export async function findToken(client: LinodeClient, token: Secret<string> | null): ReturnType<Cloud["findToken"]> {
  const tokens = await client.all("list the API tokens", apiTokenSchema, getPersonalAccessTokens);
  // Linode shows the first 16 characters of a token.
  const found = tokens.find(({ token: start }) => start !== "" && token?.reveal().startsWith(start) === true);
  return found === undefined ? null : { endsAt: found.expiry };
}
