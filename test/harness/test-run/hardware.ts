import { arch, cpus, release, totalmem, type } from "node:os";

/** The computer on which a figure is measured. */
export function describeHardware(): string {
  const [first] = cpus();
  const gibibytes = Math.round(totalmem() / 1024 ** 3);
  return `${cpus().length} × ${first?.model.trim() ?? "unknown processor"}, ${gibibytes} GiB, ${type()} ${release()} ${arch()}`;
}
