import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";

/** Where a web server says why it refuses load balancers; on tmpfs, and there only while it does. */
export const leftOutReport = "/run/nonet-room/why";

/** Why load balancers leave a web server out: `its disk has 12 MB left`; `null` when they use it. */
export const leftOut: Fact<string | null> = {
  name: "left out",
  script: sh`[ ! -e ${leftOutReport} ] || cat ${leftOutReport} 2>/dev/null || true`,
  parse: (output) => output.trim() || null,
};
