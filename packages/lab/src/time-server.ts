import { createSocket } from "node:dgram";

/**
 * Answers NTP requests (RFC 5905) with this computer's time, at the address named on the command line. Debian's time servers would
 * replace the one that keeps this computer's own clock.
 */
const secondsBefore1970 = 2_208_988_800n;
const serverMode = 4;
const stratum = 2;
const precision = -10;

const server = createSocket("udp4", (request, { port, address }) => {
  if (request.length < 48) return;
  const now = BigInt.asUintN(64, (secondsBefore1970 << 32n) + (BigInt(Date.now()) << 32n) / 1000n);
  const version = request.readUInt8(0) & 0x38;
  const reply = Buffer.alloc(48);
  reply.set([version | serverMode, stratum, request.readUInt8(2), precision]);
  // The client's own time goes back to it; the others are those of the last update, of receipt and of the reply.
  request.copy(reply, 24, 40, 48);
  for (const offset of [16, 32, 40]) reply.writeBigUInt64BE(now, offset);
  server.send(reply, port, address, () => undefined);
});
server.bind(123, process.argv[2]);
