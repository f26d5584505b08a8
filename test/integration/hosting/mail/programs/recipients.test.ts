// @module-tag full
import { describe, expect, test } from "vitest";
import type { Relay } from "../../../../../packages/fake-relay/src/relay.ts";
import { queuedMails } from "../../../../../src/features/hosting/mail/ops/mail.ts";
import { canRun, type MailNode, openCluster } from "./harness.ts";
import { ann } from "./inputs.ts";

const bob = "bob@people.test";
const unknownUser = "550 5.1.1 No such user";
const fullMailbox = "452 4.2.2 Mailbox full";

const listReached = ({ mails }: Relay): string[] => mails.flatMap(({ to }) => to).toSorted();

async function listUndelivered(web: MailNode): Promise<string[]> {
  const mails = await web.read(queuedMails("shop"));
  return mails.map(({ to, state, reply }) => `${to.join()} ${state}: ${reply}`).toSorted();
}

describe.runIf(canRun)("each recipient of a mail", () => {
  test("is delivered, waits or is refused with the reason, also after a move to another web server", async () => {
    const { relay, start } = await openCluster();
    relay.setService("ses");
    relay.recipientReplies.set("gone@people.test", unknownUser);
    const full = ["full1@people.test", "full2@people.test"];
    for (const address of full) relay.recipientReplies.set(address, fullMailbox);

    const leaving = await start("web2");
    const headers = [
      `To: ${full.join(", ")}, gone@people.test, ${ann}`,
      "Cc: vera@else, eve.people.test",
      `Bcc: vera@else..test, ${bob}, fay@`,
    ];
    await leaving.sendmail("shop", `${headers.join("\n")}\n\nText\n`);
    const undelivered = [
      "(eve.people.test) refused: Not a valid mail address",
      "(fay@) refused: Not a valid mail address",
      ...full.map((address) => `${address} waiting: ${fullMailbox}`),
      `gone@people.test refused: ${unknownUser}`,
      "vera@else refused: 501 5.1.3 Bad recipient address syntax",
      "vera@else..test refused: 501 5.1.3 Bad recipient address syntax",
    ];
    await expect.poll(() => listUndelivered(leaving)).toEqual(undelivered);
    expect(listReached(relay)).toEqual([ann, bob]);

    await leaving.kill();
    await leaving.manage("leave");
    const web = await start("web1");
    await expect.poll(() => listUndelivered(web)).toEqual(undelivered);

    relay.recipientReplies.clear();
    await web.manage("move", "shop", "refused", "4000000000", "waiting");
    await expect.poll(web.counts).toEqual({ "shop refused": 4 });
    expect(listReached(relay)).toEqual([ann, bob, ...full, "gone@people.test"]);
  });

  test("gets it once if an earlier version queued it, or the queue stopped while it divided the mail", async () => {
    const { relay, open } = await openCluster();
    await relay.setMode("off");
    const web = await open("web1");
    const files = {
      "nullmailer/queue/1.shop.a": ["a@people.test", "vera@else", "b@people.test"],
      "nonet-mail/waiting/2.shop.a": ["c@people.test", "vera@else", "d@people.test"],
      "nonet-mail/waiting/2.shop.a-2": ["c@people.test"],
    };
    await web.must(["mkdir", "/var/spool/nonet-mail/waiting"]);
    for (const [path, recipients] of Object.entries(files)) {
      const sender = "noreply@shop.example.com";
      web.write(`/var/spool/${path}`, [sender, ...recipients, "", `From: ${sender}`, "", "Text\n"].join("\n"));
    }

    await web.start();
    await expect.poll(() => web.sending().length).toBeGreaterThan(1);
    await relay.setMode("up");
    await expect.poll(() => relay.mails).toHaveLength(4);
    await expect.poll(web.counts).toEqual({ "shop refused": 2 });
    expect(listReached(relay)).toEqual(["a", "b", "c", "d"].map((name) => `${name}@people.test`));
  });
});
