import { setTimeout } from "node:timers/promises";

/** Waits until something is so, also outside of tests. @param what completes “Waited in vain until …” */
export async function pollUntil(what: string, isSo: () => boolean | Promise<boolean>, seconds = 60): Promise<void> {
  const deadline = performance.now() + seconds * 1000;
  while (!(await isSo())) {
    if (performance.now() > deadline) throw new Error(`Waited ${seconds} s in vain until ${what}.`);
    await setTimeout(50);
  }
}
