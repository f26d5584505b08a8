/** A still WebP without transparency, and for how many milliseconds it shows. */
export interface Frame {
  readonly webp: Buffer;
  readonly ms: number;
}

/** Joins frames of one size into a WebP that loops (developers.google.com/speed/webp/docs/riff_container). */
export function joinFrames(frames: readonly Frame[], { width, height }: { width: number; height: number }): Buffer {
  const size = [toBytes(width - 1, 3), toBytes(height - 1, 3)];
  const isAnimated = 0b10;
  return toChunk("RIFF", [
    Buffer.from("WEBP"),
    toChunk("VP8X", [toBytes(isAnimated, 4), ...size]),
    // No background colour, and no end.
    toChunk("ANIM", [Buffer.alloc(6)]),
    // Each at the top left, and without flags.
    ...frames.map(({ webp, ms }) =>
      toChunk("ANMF", [Buffer.alloc(6), ...size, toBytes(ms, 3), Buffer.alloc(1), findBitstream(webp)]),
    ),
  ]);
}

function toBytes(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntLE(value, 0, length);
  return bytes;
}

function toChunk(name: string, parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.from(name), toBytes(body.length, 4), body, Buffer.alloc(body.length % 2)]);
}

/** The chunk with the picture itself. */
function findBitstream(webp: Buffer): Buffer {
  for (let at = 12; at < webp.length;) {
    const length = webp.readUInt32LE(at + 4);
    const end = at + 8 + length + (length % 2);
    if (/^VP8[ L]$/.test(webp.toString("latin1", at, at + 4))) return webp.subarray(at, end);
    at = end;
  }
  throw new Error("The frame is no WebP.");
}
