import { once } from "node:events";
import { vi } from "vitest";
import { z } from "zod";
import { consoleCaller } from "../../../../src/core/command/caller.ts";
import { systemClock } from "../../../../src/engine/clock.ts";
import type { Session } from "./session.ts";

const build = `
/audit head
/version
/audit export
/audit verify
/cluster plan demo
/cluster build demo
/cluster plan demo
/cluster list
/cluster export demo
/cluster safeguards demo
/cluster status demo
/cluster report demo
/cluster capacity demo
/inspect all demo
/inspect cpu demo
/inspect disk demo
/inspect disk demo web1
/inspect drbd demo
/inspect failover demo db
/inspect iptables demo
/inspect logs demo db1
/inspect nagios demo
/inspect node demo db1
/inspect pacemaker demo
/inspect replication demo
/help
/help cluster scale`;

const changes = `
/failover lb demo
/failover nfs demo
/cluster drill demo
/cluster drill demo
/cluster status demo
/repair firewall demo
/repair disk demo web1
/repair tables demo
/repair standby demo site.status
/firewall block demo 203.0.113.7 2h guessing
/firewall open demo 9104 db 198.51.100.0/24 metrics
/firewall list demo
/firewall unblock demo 203.0.113.7
/firewall close demo 9104 db
/db sessions demo
/db kill demo 1234
/service restart demo nginx web1
/node drain demo web2 new disk
/node rejoin demo web2
/cluster grow demo 3
/cluster scale demo web 3 for 3d
/cluster status demo
/runs list demo since yesterday
/cluster scale demo web 2
/cluster upgrade demo
/cluster spread demo
/cluster rekey demo
/node reboot demo web2
/node rejoin demo db2
/node replace demo web2
/node confirm-dead demo db2
/site add demo blog blog.example.org wordpress
/site change demo blog check=/up
/site deploy demo shop
/site deploy demo shop v2
/site rollback demo shop
/site run demo shop clear
/site import demo blog blog.zip
/site export demo blog
/site copy demo blog
/site logs demo shop
/site pause demo shop 30m new disks
/site resume demo shop
/site throttle demo shop off
/site workers demo blog 10
/mail test demo ops@example.org
/mail list demo shop
/mail send demo shop
/mail delete demo shop
/backup enable demo
/backup sheet demo
/backup status demo
/backup test demo
/site status demo
/site status demo shop
/backup undelete demo
/backup settle demo
/cluster delete-copies demo
/nights allow demo
/nights status demo
/nights skip demo
/nights stop demo
/lock demo new disks
/cluster list
/unlock demo
/freeze new disks
/unfreeze
/notices mute demo 2h all new disks
/watch status
/notices unmute demo all
/console link
/console leave
/access token assistant
/access list
/totp enroll
/totp forget alice`;

const recovery = `
/cluster destroy demo
/cluster restore demo
/cluster drill demo region
/failover region demo
/cluster export-retired demo
/cluster delete-retired demo
/backup disable demo`;

const alice = consoleCaller("alice");
const patienceMs = 60_000;

/** Uses every command. A new one needs a line here. */
export async function useAllCommands(session: Session): Promise<void> {
  const { type } = session;
  const typeLines = async (lines: string) => {
    for (const line of lines.trim().split("\n")) await type(line);
  };
  await typeLines(build);
  await useRunCommands(session);
  await typeLines(changes);
  const { recoveryPoint } = z.object({ recoveryPoint: z.string() }).parse((await type("/backup status demo")).data);
  await type(`/site restore demo blog ${recoveryPoint.slice(0, 19).replace("T", " ")} UTC`);
  await type("/site remove demo blog");
  await session.fillBuckets();
  await typeLines(recovery);
  await watchOneRound(session);
}

async function useRunCommands({ getBot, type, request }: Session): Promise<void> {
  const { api } = getBot();
  const breakGlass = async (line: string) => {
    const runId = await request(line);
    await api.answer(runId, alice, "break-glass db1 loses its power");
    await type(`/runs show ${runId}`);
    return runId;
  };
  await type(`/runs details ${await breakGlass("/failover db demo")}`);
  await type("/runs list");
  await type("/reviews list");
  await type("/notices list");
  await type("/reviews ack all", "bob");
  await type("/failover db demo");
  await breakGlass("/failover lb demo");
  await type("/notices ack 1", "bob");
  const cancelled = await request("/site run demo shop clear");
  await type(`/runs cancel ${cancelled}`);
  await vi.waitUntil(async () => (await api.getRun(cancelled, alice)).finishedAt, patienceMs);
  await type(`/runs resume ${cancelled}`);
  await type(`/runs retry ${cancelled}`);
}

/** No wait ends any more, so that the answer is that of the first round on a machine of any speed. */
async function watchOneRound({ getBot, type }: Session): Promise<void> {
  vi.spyOn(systemClock, "sleep").mockImplementation(async (_milliseconds, signal) => {
    if (!signal.aborted) await once(signal, "abort");
    signal.throwIfAborted();
  });
  await getBot().listen();
  await vi.waitUntil(async () => (await type("/watch status")).table, patienceMs);
}
