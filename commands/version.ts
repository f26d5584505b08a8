import { z } from "zod";
import { command, respond } from "#core/command/command.ts";
import { formatRelease } from "#core/command/release.ts";

export default command({
  name: "version",
  summary: "Show the version and commit of the running bot",
  access: "viewer",
  changes: "nothing",
  input: z.object({}),
  run: ({ release }) =>
    Promise.resolve(respond({ ok: true, verdict: `Nonet ${formatRelease(release)}`, data: { ...release } })),
});
