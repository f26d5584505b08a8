import { withChildren } from "../prefer.ts";
import type { MachineRecord } from "../../../packages/lab/src/lab.ts";
import { isAlive, processRef, signal } from "../../../packages/lab/src/process.ts";

/** Lets a machine stand still until the function that it returns is called. */
export async function pauseMachine({ machine, process: root }: MachineRecord): Promise<() => void> {
  if (root === null || !isAlive(root)) throw new Error(`${machine.label} is off`);
  const all = (await withChildren(root.pid)).flatMap((pid) => processRef(pid) ?? []);
  for (const one of all) signal(one, "SIGSTOP");
  return () => {
    for (const one of all.toReversed()) signal(one, "SIGCONT");
  };
}
