import type { FakeDiscord } from "../src/fake.ts";

/**
 * Cuts the connection, answers no heartbeat on the next one, and resolves when the client has left that.
 * Only that connection gets a short interval: with one, a client takes any pause of the process for a zombie.
 */
export async function playZombie(discord: FakeDiscord): Promise<void> {
  const { gateway } = discord;
  const { heartbeatMs } = gateway;
  const closesBefore = gateway.closes.length;
  gateway.heartbeatMs = 20;
  gateway.zombie = true;
  gateway.cut();
  await discord.until(() => gateway.closes.length >= closesBefore + 2);
  gateway.heartbeatMs = heartbeatMs;
  gateway.zombie = false;
}
