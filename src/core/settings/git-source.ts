import { z } from "zod";

/** Full id of a commit. */
export const CommitId = z
  .string()
  .regex(/^[0-9a-f]{40}$/, "a full commit id has 40 hexadecimal digits; give a short one as ref");

/** Branch, tag or commit id. */
export const GitRef = z
  .string()
  .regex(
    /^(?![-/.])(?!.*(?:\.\.|\/\/|\/$|\.lock$))[\w./-]{1,200}$/,
    "a branch, tag or commit id looks like main, v1.2 or b7e9b1b",
  );

/** Repository URL. It cannot hold a password, which every reader of the configuration would see. */
export const GitAddress = z
  .string()
  .regex(
    /^(?:https:\/\/|ssh:\/\/(?:[\w.-]+@)?|[\w.-]+@)(?!-)[\w.-]+(?::\d+)?[:/][\w./~+-]+$/,
    "a repository URL looks like https://git.example.org/shop.git or git@git.example.org:shop.git, without a password: private repositories use the deploy key shown by /site status",
  );
