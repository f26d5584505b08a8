// @module-tag ci
import { describe, expect, it } from "vitest";
import { builtStage } from "./cluster-harness.ts";

const harness = await builtStage();

describe("with one cluster, no command needs its name", () => {
  it.each([
    ["/cluster build", "/cluster build demo", null],
    ["/cluster plan", "/cluster plan demo", null],
    ["/cluster status", "/cluster status demo", null],
    ["/cluster status cluster=demo", "/cluster status demo", null],
    ["/inspect logs db1", "/inspect logs demo db1", null],
    ["/failover db db2", "/failover db demo db2", "Makes db2 the active database of demo"],
    ["/failover db to db2", "/failover db demo db2", "Makes db2 the active database of demo"],
    ["/failover lb lb2", "/failover lb demo lb2", "Makes lb2 the active load balancer of demo"],
    ["/cluster scale web 3", "/cluster scale demo web 3", "web3"],
    ["/node reboot web1", "/node reboot demo web1", "Restarts web1 of demo"],
  ])("%s", async (text, title, plan) => {
    const end = await harness.type(text, ["no"]);
    expect(end.card.title).toBe(title);
    expect(end.asked).toHaveLength(plan === null ? 0 : 1);
    expect(JSON.stringify(end.asked)).toContain(plan ?? "");
    expect(end.result.ok).toBe(plan === null);
  });

  it("/failover db goes to the proven result", async () => {
    const { result } = await harness.type("/failover db");
    expect(result).toMatchObject({ ok: true, verdict: "db2 is now the active database; all checks passed." });
  });

  it("but to delete it does", async () => {
    await expect(harness.start("/cluster destroy")).rejects.toMatchObject({
      hint: "Add a cluster: /cluster destroy CLUSTER",
    });
    await expect(harness.start("/node confirm-dead db1")).rejects.toThrow("is incomplete");
  });
});

describe("what cannot be done is answered to the one who typed it", () => {
  it.each([
    ["/cluster status dmeo", "There is no cluster dmeo. Did you mean demo?", "/cluster status demo"],
    ["/failover db dmeo to db2", "There is no cluster dmeo. Did you mean demo?", "/failover db demo db2"],
    [
      "/site add dmeo shop shop.example.org php ssh://git@git.example.org/app.git",
      "There is no cluster dmeo. Did you mean demo?",
      "/site add demo shop shop.example.org php ssh://git@git.example.org/app.git",
    ],
    ["/runs list dmeo", "There is no cluster dmeo. Did you mean demo?", "/runs list demo"],
    ["/cluster destroy dmeo", "There is no cluster dmeo. Did you mean demo?", undefined],
  ])("%s", async (text, verdict, command) => {
    const { result, card, shared } = await harness.ask(text);
    expect(shared).toBe(false);
    expect(result).toMatchObject({ ok: false, verdict });
    expect(result.next?.[0]?.command).toBe(command);
    expect(card.actions.map(({ label }) => label)).toEqual(command === undefined ? [] : ["demo"]);
  });

  it.each([
    [
      "/cluster scale demo web three",
      "count cannot be “three”. Expected: 2 to 20 web servers, a Linode plan such as g6-standard-4, or a storage size such as 100GB. Usage: /cluster scale [cluster] ROLE COUNT [for DURATION]",
    ],
    ["/cluster scale", "/cluster scale is incomplete. Add a role and a count: /cluster scale demo web 4"],
    ["/node reboot", "/node reboot is incomplete. Add a node: /node reboot demo NODE"],
    ["/cluster status demo twice", "“twice” is one word too many. Usage: /cluster status"],
    ["/cluster scale db g6-standrad-4", "there is no plan g6-standrad-4; did you mean g6-standard-4?"],
    ["/cluster grow", "To have 3 web servers permanently, run /cluster scale demo web 3."],
    ["/site deploy blgo", "demo has no site blgo. It has no sites yet; /site add adds one."],
    ["/freeze status", "“status” is a question, not a reason. No lock was changed."],
  ])("%s", async (text, answer) => expect(await harness.refuse(text)).toContain(answer));

  it("leaves no run and no notice behind", async () => {
    const { result } = await harness.ask("/notices list");
    expect(result.verdict).toBe("No unacknowledged notices.");
    expect(JSON.stringify((await harness.ask("/runs list")).result.table)).not.toContain("dmeo");
  });
});

describe("help is whole", () => {
  const usages = async (text: string) => (await harness.ask(text)).result.table?.rows.map(([usage]) => usage);

  it("begins with the eight main commands, and names the topics", async () => {
    const { result, shared } = await harness.ask("/help");
    expect(shared).toBe(false);
    expect(result.table?.rows).toHaveLength(8);
    expect(result.text).toMatch(/^site +deploy, run, change/m);
  });

  it.each(["/help runs", "/runs help", "/runs --help", "/HELP Runs"])("%s explains a group", async (text) => {
    const all = await usages(text);
    expect(all).toEqual(expect.arrayContaining(["/runs cancel ID", "/runs list [cluster] [since…]", "/runs show ID"]));
    expect(all?.filter((usage) => usage?.startsWith("/runs ") !== true)).toEqual([]);
  });

  it.each(["/help cluster scale", "/cluster scale help", "/cluster scale demo --help"])(
    "%s explains one",
    async (text) => {
      const { result } = await harness.ask(text);
      expect(result.verdict).toMatch(/^\/cluster scale \[cluster\] ROLE COUNT \[for DURATION\]: /);
      expect(await usages(text)).toEqual(["cluster", "role", "count", "for"]);
    },
  );

  it("can be asked for with a capital, as phones type it", async () => {
    expect((await harness.ask("Help")).result.table?.rows).toHaveLength(8);
    expect((await harness.type("Cluster status Demo.")).card.title).toBe("/cluster status demo");
  });

  it.each([
    ["upgrade the cluster", "There is no command /upgrade the. Did you mean /cluster upgrade demo?"],
    ["no", "There is no command /no."],
    ["ok", "There is no command /ok."],
  ])("guesses what “%s” means, or does not", async (text, message) => {
    await expect(harness.ask(text)).rejects.toMatchObject({ message });
  });

  it("guesses what a topic means", async () => {
    expect(await usages("/help cluser")).toContain("/cluster build [cluster] [sites]");
  });
});
