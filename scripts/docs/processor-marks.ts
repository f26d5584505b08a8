/** `2 × AMD EPYC` of `2 × AMD EPYC, 24 GiB, Linux 6.18 x64`. */
export const processorOf = (hardware: string): string => hardware.split(",")[0] ?? hardware;

/** Marks the figures of a page that were measured on another processor than most. */
export interface ProcessorMarks {
  /** ` †`, to follow a figure; nothing for the usual processor. */
  markOf(hardware: string): string;
  /** A sentence for each mark. */
  readonly legend: readonly string[];
}

/** @param all the hardware of each figure */
export function createProcessorMarks(usual: string, all: readonly string[]): ProcessorMarks {
  const others = [...new Set(all.map(processorOf))].filter((processor) => processor !== processorOf(usual));
  const marks = new Map(others.map((processor, index) => [processor, "†".repeat(index + 1)]));
  return {
    markOf(hardware) {
      const mark = marks.get(processorOf(hardware));
      return mark === undefined ? "" : ` ${mark}`;
    },
    legend: [...marks].map(([processor, mark]) => `${mark} marks a figure from ${processor}.`),
  };
}
