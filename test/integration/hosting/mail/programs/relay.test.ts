// @module-tag ci
import { describe, expect, test } from "vitest";
import { selfSigned } from "#packages/fake-relay/src/certificate.ts";
import { type MailService, mailServices } from "#packages/fake-relay/src/services.ts";
import { explainRefusal } from "#features/hosting/mail/checks/alerts.ts";
import { mailCount, mailOutcome, queuedMails } from "#features/hosting/mail/ops/mail.ts";
import { canRun, expectDelivered, numbered, openCluster, rightPassword } from "./harness.ts";
import { ann, passwords } from "./inputs.ts";

const until = 4_000_000_000;

describe.runIf(canRun)("the way to the relay", () => {
  test("loses nothing and repeats nothing when the relay is off, puts off, hangs or wants another password", async () => {
    const { relay, start } = await openCluster();
    await relay.setMode("off");
    const web = await start("web1");
    await web.send("shop", numbered("Order", 6));
    await expect.poll(web.refusal).toMatch(new RegExp(`connect.*port ${relay.port}`, "i"));
    await expect
      .poll(() => web.read(queuedMails("shop")))
      .toContainEqual(expect.objectContaining({ reply: `Connect failed (port ${relay.port})` }));
    await web.kill();
    await relay.setMode("later");
    await web.start();
    await expect.poll(web.refusal).toMatch(/^451/);
    relay.setPassword("another");
    await expect.poll(web.refusal).toMatch(/^535/);
    await web.kill();
    web.write("/etc/nullmailer/sendtimeout", "1\n");
    await relay.setMode("hang");
    await web.start();
    await expect.poll(web.refusal).toBe(`timed out (port ${relay.port})`);
    await web.kill();
    expect(await web.counts()).toEqual({ "shop waiting": 6 });
    web.write("/etc/nullmailer/sendtimeout", "60\n");
    relay.setPassword(rightPassword);
    await relay.setMode("up");
    await expectDelivered(relay, [await web.start()], numbered("Order", 6));
    expect(await web.refusal()).toBeNull();
  });

  test("keeps what the relay refuses, says why, and can send it again", async () => {
    const { relay, domains, start } = await openCluster();
    const web = await start("web1");
    await web.sendmail("shop", `From: help@shop.example.net\nTo: ${ann}\nSubject: Reset\n\nText\n`);
    await expect.poll(web.counts).toEqual({ "shop refused": 1 });
    await expect.poll(web.sending).toEqual([]);
    // Not what was said to nullmailer's report about it.
    await expect.poll(() => relay.refusals).toHaveLength(2);
    expect(await web.refusal()).toMatch(/^550 .* From header/);
    expect(await web.read(queuedMails("shop"))).toMatchObject([
      { state: "refused", to: [ann], subject: "Reset", text: "" },
    ]);
    expect(await web.read(mailCount({ site: "shop", state: "refused", until }))).toBe(1);
    domains.push("shop.example.net");
    await web.manage("move", "shop", "refused", String(until), "waiting");
    await expectDelivered(relay, [web], ["Reset"]);
  });

  test("keeps a mail in the queue however a service refuses the password", async () => {
    const { relay, start } = await openCluster();
    const web = await start("web1");
    relay.setPassword("another");
    await web.send("shop", ["Reset"]);
    for (const name of ["microsoft365", "microsoft365WithoutPasswords", "nonstandard", "gmail", "ses"] as const) {
      const service: MailService = mailServices[name];
      const reply = (service.disabledLoginReply ?? service.wrongPasswordReply).replaceAll("\r", "");
      relay.setService(name);
      await expect.poll(() => web.read(queuedMails("shop"))).toMatchObject([{ state: "waiting", reply }]);
      expect(explainRefusal(await web.refusal())).toContain("rejects the user name or the password");
    }
    relay.setService("microsoft365");
    relay.setPassword(rightPassword);
    await expectDelivered(relay, [web], ["Reset"]);
  });

  test("gives no password to a relay whose certificate is not trusted", async () => {
    const { relay, open } = await openCluster();
    const web = await open("web1");
    web.write("/etc/ssl/certs/ca-certificates.crt", (await selfSigned("127.0.0.1")).cert);
    await (await web.start()).send("shop", ["Reset"]);
    await expect.poll(web.refusal).toMatch(/certificate/i);
    expect(relay.logins).toEqual([]);
    web.write("/etc/ssl/certs/ca-certificates.crt", relay.certificate);
    await expectDelivered(relay, [web], ["Reset"]);
  });

  test("passes on passwords as they are", async () => {
    const { relay, filesOf, start } = await openCluster();
    const web = await start("web1");
    for (const password of passwords) {
      relay.setPassword(password);
      web.write("/etc/nullmailer/remotes", filesOf("web1", password).get("/etc/nullmailer/remotes") ?? "");
      await web.send("shop", [password]);
      await expect.poll(() => relay.logins.at(-1)).toBe(password);
      await expect.poll(web.sending).toEqual([]);
    }
  });

  test("tells what the relay has said to a test mail", async () => {
    const { relay, open } = await openCluster();
    const web = await open("web1");
    const name = `${Date.now()}000000.shop.test`;
    const outcome = () => web.read(mailOutcome(name));
    expect(await outcome()).toBeNull();
    await web.manage("test", "shop", name, ann);
    expect(await outcome()).toMatchObject({ ok: null });
    relay.setPassword("another");
    await web.start();
    await expect.poll(outcome).toMatchObject({ ok: false, said: expect.stringMatching(/^535/) });
    relay.setPassword(rightPassword);
    await expect.poll(outcome).toEqual({ ok: true, said: "250 2.0.0 OK: queued as 1" });
  });
});
