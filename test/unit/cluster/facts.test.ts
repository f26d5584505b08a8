import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { interfaces } from "#cluster/machine/ops/facts/address.ts";
import { isPacemakerIdle } from "#cluster/pair/ops/facts/pacemaker-idle.ts";
import { connectedClients } from "#cluster/machine/ops/facts/connections.ts";
import { drbdState } from "#cluster/storage/ops/facts/drbd.ts";
import { parseAnswers } from "#cluster/machine/ops/facts/http.ts";
import { listeningPorts } from "#cluster/firewall/ops/facts/listening-ports.ts";
import { reachableCorosyncPeers } from "#cluster/pair/ops/facts/corosync-peers.ts";
import { fenceTrial } from "#cluster/pair/ops/facts/fence-trial.ts";
import { quorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { simulateNodeFailure } from "#cluster/pair/ops/facts/simulated-failover.ts";
import { smallFiles } from "#cluster/machine/ops/facts/small-files.ts";
import { parseScan } from "#cluster/firewall/ops/facts/scan.ts";
import { unitStates } from "#cluster/machine/ops/facts/units.ts";
import { activeUpstreams } from "#cluster/balancer/ops/facts/nginx-upstreams.ts";
import { lastLogs } from "#cluster/machine/ops/facts/logs.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";

describe("listening ports", () => {
  it("leaves out what only the node itself can reach", () => {
    const output = `LISTEN 0 511 0.0.0.0:80 0.0.0.0:*
LISTEN 0 511 127.0.0.1:8080 0.0.0.0:*
LISTEN 0 128 [::]:322 [::]:*
LISTEN 0 128 [::1]:25 [::]:*
LISTEN 0 128 *:80 *:*`;
    expect(listeningPorts.parse(output)).toEqual([80, 322]);
  });
});

it("lists who is connected, an address for each connection, and knows a list that was cut off", () => {
  const output = `0      0            10.10.0.43:80          10.10.0.11:41708
0      0      [::ffff:10.10.0.43]:80 [::ffff:10.10.0.12]:39872
complete
`;
  expect(connectedClients([80]).parse(output)).toEqual(["10.10.0.11", "10.10.0.12"]);
  expect(connectedClients([80]).parse("complete\n")).toEqual([]);
  expect(() => connectedClients([80]).parse("0 0 10.10.0.43:80 10.10.0.11:41708\n")).toThrow(
    "The output of ss was truncated",
  );
  expect(() => connectedClients([80]).parse("nonsense\ncomplete\n")).toThrow("nonsense");
});

it("reads the web servers of a balancer, and fails where there is no list of them", () => {
  const conf = `http {
  upstream web {
    zone web 64k;
    server 10.10.0.41:80 max_fails=2 fail_timeout=5s;
    server 10.10.0.42:80;
    server 10.10.0.41:80 backup max_fails=0;
    keepalive 32;
  }
  server {
    listen 80 default_server;
  }
}
`;
  expect(activeUpstreams.parse(conf)).toEqual(["10.10.0.41", "10.10.0.42"]);
  expect(() => activeUpstreams.parse("events {}\n")).toThrow("lists no web servers");
});

it("reads addresses of both families and the cards", () => {
  const output = `2: eth0    inet 198.18.0.10/24 brd 198.18.0.255 scope global eth0\\       valid_lft forever
2: eth0    inet6 fd98:18::1/64 scope global \\       valid_lft forever
2: eth0@if14: <UP> mtu 1500 qdisc noqueue state UP\\    link/ether f2:3c:95:0d:b0:55 brd ff:ff:ff:ff:ff:ff
complete
`;
  expect(interfaces.parse(output)).toEqual({
    addresses: [
      { nic: "eth0", address: "198.18.0.10" },
      { nic: "eth0", address: "fd98:18::1" },
    ],
    macs: ["f2:3c:95:0d:b0:55"],
  });
  expect(() => interfaces.parse("complete\n")).toThrow("ip did not list");
});

describe("drbd", () => {
  const device = ` 0: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:2048
\t[=>..................] sync'ed: 12.5% (2048/4096)K
`;
  it("reads both sides and how far a synchronisation is", () => {
    expect(drbdState.parse(`version: 8.4.11\n${device}complete\n`)).toEqual({
      connection: "SyncTarget",
      role: "Secondary",
      peerRole: "Primary",
      disk: "Inconsistent",
      peerDisk: "UpToDate",
      outOfSyncKib: 2048,
      synced: 12.5,
    });
  });
  it("is nothing when the device is down, and an error when it cannot be read", () => {
    expect(drbdState.parse(`version: 8.4.11\n${device.replace("SyncTarget", "VerifyS")}complete\n`)).toMatchObject({
      connection: "Connected",
    });
    expect(drbdState.parse("version: 8.4.11\n 0: cs:Unconfigured\ncomplete\n")).toBeNull();
    expect(drbdState.parse("version: none\ncomplete\n")).toBeNull();
    expect(() => drbdState.parse("version: 8.4.11\n 0: cs:Conn\ncomplete\n")).toThrow("device 0");
    expect(() => drbdState.parse("")).toThrow("does not begin");
  });
});

describe("whether Pacemaker has something under way", () => {
  // By the schema of crmadmin that comes with Pacemaker 2.1.5.
  const told = (...states: string[]) =>
    states
      .map(
        (state, at) => `<pacemaker-result api-version="2.25" request="crmadmin --status=lb${at + 1} --output-as=xml">
  <crmd node_name="lb${at + 1}" state="${state}" result="ok"/>
  <status code="0" message="OK"/>
</pacemaker-result>
`,
      )
      .join("");
  const idle = isPacemakerIdle(["lb1", "lb2"]);
  it.each([
    ["S_IDLE", "S_NOT_DC", true],
    ["S_NOT_DC", "S_IDLE", true],
    ["S_TRANSITION_ENGINE", "S_NOT_DC", false],
    ["S_POLICY_ENGINE", "S_NOT_DC", false],
    ["S_NOT_DC", "S_NOT_DC", false],
    ["S_IDLE", "S_PENDING", false],
  ])("%s and %s", (first, second, isIdle) => expect(idle.parse(told(first, second))).toBe(isIdle));
  it("is not known while one does not answer", () => {
    expect(() => idle.parse(told("S_IDLE"))).toThrow("both controllers");
    expect(idle.script).toContain("crmadmin --status=lb2");
  });
});

it("reads the simulation of a failure as Pacemaker 3.0.0 prints it", () => {
  const output = readFileSync(new URL("../../harness/fixtures/pacemaker-3-transition.txt", import.meta.url), "utf8");
  expect(simulateNodeFailure("nfs2", true).parse(output)).toMatchObject({
    before: { vip: [{ node: "nfs2" }] },
    after: { vip: [{ node: "nfs1" }], drbd: [{ node: "nfs1", role: "Promoted" }] },
    steps: expect.arrayContaining(["fence nfs2 (reboot)", "start vip on nfs1"]),
  });
});

it("reads notes, and leaves out what is not there", () => {
  const paths = ["/srv/www/.nonet-web1", "/srv/www/.nonet-web2"];
  expect(smallFiles(paths).parse("/srv/www/.nonet-web1 1f6f2f0c nfs2\n")).toEqual({
    "/srv/www/.nonet-web1": "1f6f2f0c nfs2",
  });
  expect(smallFiles(paths).parse("")).toEqual({});
});

it("whom Corosync hears", () => {
  const others = "nodeid: 1 reachable\n   LINK: 0 udp (10.10.0.12->10.10.0.11) enabled connected mtu: 1397\n\n";
  expect(reachableCorosyncPeers.parse(`Local node ID 2, transport knet\n${others}complete\n`)).toEqual([1]);
  expect(reachableCorosyncPeers.parse("Local node ID 2, transport knet\ncomplete\n")).toEqual([]);
  expect(reachableCorosyncPeers.parse("Could not initialize corosync configuration API error 2\n")).toBeNull();
  expect(() => reachableCorosyncPeers.parse("")).toThrow("did not list its links");
});

describe("quorum", () => {
  it("counts votes", () => {
    const output = "Quorate:          Yes\nExpected votes:   3\nTotal votes:      2\nFlags: Quorate Qdevice\n";
    expect(quorumState.parse(output)).toEqual({ quorate: true, votes: 2, expected: 3 });
  });
  it("is nothing when Corosync does not run, and an error when nothing is said", () => {
    expect(quorumState.parse("Cannot initialize CMAP service\n")).toBeNull();
    expect(() => quorumState.parse("")).toThrow("votes and quorum");
  });
});

describe("fence trial", () => {
  const trial = fenceTrial("fence_linode", "fence_db1");
  it("says what the agent says", () => {
    expect(trial.parse("Success: monitor\n")).toBeNull();
    expect(trial.parse("fence_linode: the API answered 401: Invalid Token\n7 http://api\n")).toMatch(
      /^the API answered 401/,
    );
  });
  it("tells when Pacemaker has no such device", () => {
    expect(() => trial.parse("crm_resource: Resource 'fence_db1' not found\n")).toThrow("not found");
  });
});

describe("database", () => {
  it("is nothing when no server answers", () => {
    const refused = "ERROR 2002 (HY000): Can't connect to local server through socket '/run/mysqld/mysqld.sock' (2)";
    expect(databaseState.parse(`${refused}\n`)).toBeNull();
  });
  it("is an error when the server answers something else", () => {
    expect(() => databaseState.parse("ERROR 1045 (28000): Access denied for user 'root'@'localhost'\n")).toThrow(
      "1045",
    );
    expect(() => databaseState.parse("read_only: 0\n")).toThrow("did not report");
  });
});

it("hides what looks like a secret in logs, and control characters", () => {
  const line = "db1 app[1]: \u001B[31mlogin password=hunter22 token: 'abc def' IDENTIFIED BY \"x y\"\u0007 done";
  expect(lastLogs(undefined).parse(`${line}\n`)).toEqual([
    "db1 app[1]: login password=•••• token: •••• IDENTIFIED BY •••• done",
  ]);
});

it("masks what logs quote of visitors, also over several lines", () => {
  const lines = [
    "db2 mariadbd[7]: Duplicate entry 'Ann",
    "   Main St' for key 'name'",
    "lb1 nginx[8]: client: 203.0.113.77, to ann@example.net, upstream 10.10.0.11",
  ];
  expect(lastLogs(undefined).parse(`${lines.join("\n")}\n`)).toEqual([
    "db2 mariadbd[7]: Duplicate entry '?' for key 'name'",
    "lb1 nginx[8]: client: 203.0.113.0/24, to a…@example.net, upstream 10.10.0.11",
  ]);
});

it("pairs units with their states", () => {
  expect(unitStates(["nginx", "corosync"]).parse("active\nfailed\n")).toEqual({ nginx: "active", corosync: "failed" });
});

it("counts a unit that reloads as active, but not one that starts or stops", () => {
  const states = unitStates(["nginx", "php", "cron", "exim"]).parse(
    "reloading\nrefreshing\nactivating\ndeactivating\n",
  );
  expect(states).toEqual({ nginx: "active", php: "active", cron: "activating", exim: "deactivating" });
});

it("reads answers with their bodies", () => {
  expect(parseAnswers("hello\nworld\n#status 200\n\n#status 000\n")).toEqual([
    { body: "hello\nworld", status: 200 },
    { body: "", status: 0 },
  ]);
});

it("reads scans and refuses what is none", () => {
  expect(parseScan("10.10.0.21 3306 open\n10.10.0.21 22 silent\n")).toEqual({
    "10.10.0.21": { 3306: "open", 22: "silent" },
  });
  expect(() => parseScan("Traceback (most recent call last):")).toThrow("Traceback");
});
