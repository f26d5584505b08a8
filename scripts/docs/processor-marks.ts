/** `2 × AMD EPYC` of `2 × AMD EPYC, 24 GiB, Linux 6.18 x64`. */
const processorOf = (hardware: string): string => hardware.split(",")[0] ?? hardware;

/** Marks the figures of a page that were measured on another processor than most. */
export interface ProcessorMarks {
  /** ` †`, to follow a figure; nothing for the usual processor. */
  markOf(hardware: string): string;
  /** A paragraph that names the usual processor, and explains each mark. */
  readonly legend: string;
}

/** @param all the hardware of each figure; the first has the usual processor */
export function createProcessorMarks(all: readonly string[]): ProcessorMarks {
  const [usual = "", ...others] = new Set(all.map(processorOf));
  const marks = new Map(others.map((processor, index) => [processor, "†".repeat(index + 1)]));
  return {
    markOf(hardware) {
      const mark = marks.get(processorOf(hardware));
      return mark === undefined ? "" : ` ${mark}`;
    },
    legend: [
      `The figures in the rest of this page were measured on ${usual}.`,
      ...[...marks].map(([processor, mark]) => `${mark} marks a figure from ${processor}.`),
    ].join(" "),
  };
}
