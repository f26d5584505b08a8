import { z } from "zod";
import { readShellFunctions } from "../../../core/cluster/node-program.ts";
import { operation, type Operation } from "../../../core/cluster/operation.ts";
import { joinScripts, sh } from "../../../core/cluster/shell.ts";
import { Path } from "./file.ts";

const MemorySetting = z.strictObject({
  /** The file of settings that holds nothing else. */
  path: Path,
  /** Whether the value suits the machine; computed from what the node says. */
  fits: z.boolean(),
});
type MemorySetting = z.infer<typeof MemorySetting>;

/** The value in the file, if any, and the right one. */
type Found = MemorySetting & { readonly value: number | null; readonly right: number };

const readSmallFile = readShellFunctions("cluster/machine/programs/read_small_file.sh");

interface Options {
  readonly name: string;
  /** What people call the setting. */
  readonly field: string;
  readonly section: string;
  readonly setting: string;
  /** Behind the number, in the file and for people. */
  readonly unit: readonly [string, string];
  /** The right value for a machine with so many MB. */
  readonly compute: (totalMb: number) => number;
  /** Since when it counts, where that is not at once. */
  readonly since?: string;
}

/** A setting by the memory of its machine. A new kernel counts the memory a little differently, which is no difference. */
function memorySetting(options: Options): Operation<MemorySetting> {
  const { name, field, section, setting, unit, compute, since = "" } = options;
  const set = new RegExp(`^${setting.replaceAll(".", "\\.")} = (\\d+)${unit[0]}$`, "m");
  return operation<MemorySetting>({
    name,
    isConfiguration: true,
    state: MemorySetting,
    key: ({ path }) => path,
    // The shell reads it all itself: each program that it would start costs every look at the node.
    read: (wants) =>
      joinScripts([
        readSmallFile,
        sh`read -r _ total _ </proc/meminfo`,
        ...wants.map(({ path }) => sh`read_small_file ${path}; printf '@%s\n%s\n' "$total" "$text"`),
      ]),
    parse(output, wants) {
      const answers = output.split(/^@/m).slice(1);
      return wants.map((want, index): Found => {
        const answer = answers[index] ?? "";
        const totalKb = Number.parseInt(answer, 10);
        const value = set.exec(answer)?.[1] ?? "";
        const right = compute(totalKb / 1024);
        const fits = value !== "" && Math.abs(Number(value) - right) <= right / 10;
        return { ...want, fits, value: value === "" ? null : Number(value), right };
      });
    },
    diff(have, want) {
      if (have?.fits === want.fits) return [];
      const { value, right } = { value: null, right: null, ...(have as Found | undefined) };
      const wanted = right === null ? "by the machine's memory" : `${right}${unit[1]}`;
      return [{ field, have: value === null ? null : `${value}${unit[1]}`, want: `${wanted}${since}` }];
    },
    apply({ path }, _changes, have) {
      const { right } = { right: compute(0), ...(have as Found | undefined) };
      const content = `[${section}]\n${setting} = ${right}${unit[0]}\n`;
      return [{ kind: "write", path, content, mode: "0644", owner: "root", group: "root" }];
    },
  });
}

/**
 * The size of MariaDB's buffer pool: of what others leave, MariaDB advises 60 to 70 %
 * (https://mariadb.com/docs/server/ha-and-performance/mariadb-memory-allocation). MariaDB reads it when it starts, and
 * nothing restarts it for this. It cannot be changed at run time, because some
 * versions do not let the buffer pool grow beyond its first size.
 */
export const databaseMemory = memorySetting({
  name: "database memory",
  field: "buffer pool",
  section: "mariadbd",
  setting: "innodb_buffer_pool_size",
  unit: ["M", " MB"],
  // 512 MB are for the system, Pacemaker, and MariaDB beyond its buffer pool; 128 MB is what it takes when it is told nothing.
  compute: (totalMb) => Math.max(128, Math.floor((totalMb - 512) * 0.6)),
  since: ", from the next start of MariaDB",
});

/** How many pages PHP computes at once: a third of the memory, at 60 MB each; Debian's own number is the least. */
export const countSingleSiteWorkers = (totalMb: number): number => Math.max(5, Math.floor(totalMb / 3 / 60));

export const phpWorkers = memorySetting({
  name: "PHP workers",
  field: "workers",
  section: "www",
  setting: "pm.max_children",
  unit: ["", ""],
  compute: countSingleSiteWorkers,
});
