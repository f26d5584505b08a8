// @module-tag ci
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { readNodeProgram } from "../../../../../src/core/cluster/node-program.ts";
import { sftpProxy, sftpStages } from "../../../../../src/features/hosting/sites/desired/sftp.ts";
import { aCluster, aSite, secrets, theNode } from "../../../../harness/fixtures/cluster.ts";
import { present } from "../../../../harness/rendered-files.ts";
import { freePort } from "../../../../harness/nodes/sshd.ts";

const run = (program: string, args: readonly string[], input = "") =>
  spawnSync(program, args, { encoding: "utf8", input, timeout: 20_000 });

/** The file with this end among those that a web server is given. */
const fileOf = (cluster: ReturnType<typeof aCluster>, end: string): string => {
  const items = sftpStages(cluster, theNode(cluster, "web1"), secrets).flatMap((stage) => stage.items);
  return String(
    items.map(({ want }) => want as Record<string, unknown>).find(({ path }) => String(path).endsWith(end))?.[
      "content"
    ],
  );
};

/** Stands for systemd's log; returns what it was told so far. */
async function startLog(path: string): Promise<() => string> {
  const program = `socket(S, PF_UNIX, SOCK_DGRAM, 0); bind(S, sockaddr_un($ARGV[0])) or die; chmod 0666, $ARGV[0];
    $| = 1; print "ready\\n"; while (defined recv(S, $line, 8192, 0)) { print "$line\\n" }`;
  const log = spawn("perl", ["-MSocket", "-e", program, path], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void log.kill());
  let said = "";
  log.stdout.on("data", (text) => (said += String(text)));
  await expect.poll(() => said).toContain("ready");
  return () => said;
}

// Only root can lock somebody into a folder, and give sshd mounts of its own.
test.runIf(process.getuid?.() === 0 && present("sshd") && run("unshare", ["--mount", "true"]).status === 0)(
  "people bring files of their site, and get nothing else; the log says which",
  async () => {
    // Nobody but root may change any folder above it, as it is on nodes.
    const root = mkdtempSync("/var/nonet-sftp-");
    const port = await freePort();
    const key = (name: string) => execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(root, name)]);
    for (const name of ["host", "alice", "stranger"]) key(name);
    const alice = { name: "alice", key: readFileSync(join(root, "alice.pub"), "utf8").trim(), from: ["127.0.0.1/32"] };
    const cluster = aCluster({ sites: [{ ...aSite("shop"), files: [alice] }] });
    mkdirSync(join(root, "files/import"), { recursive: true });
    for (const folder of [root, join(root, "files")]) execFileSync("chmod", ["0755", folder]);
    writeFileSync(join(root, "root"), fileOf(cluster, "/site-shop"));
    const conf = fileOf(cluster, "/sshd_config")
      .replace("Port 2022", `Port ${port}`)
      .replace(/^ListenAddress .*/m, "ListenAddress 127.0.0.1")
      .replace(/^HostKey .*/m, `HostKey ${join(root, "host")}`)
      .replaceAll("site-shop", "root")
      .replaceAll("/etc/nonet/sftp", root)
      .replaceAll("/usr/lib/nonet", root)
      .replaceAll("/srv/www/sites/shop", root);
    writeFileSync(join(root, "sshd_config"), conf);
    const marks = readNodeProgram("features/hosting/sites/programs/mark_uploads.sh")
      .replace("/srv/www", root)
      .replace("/etc/nonet/sftp", root)
      .replace("/run/systemd/journal/dev-log", join(root, "journal"))
      .replace("sleep 3", ":");
    writeFileSync(join(root, "mark_uploads"), marks, { mode: 0o755 });
    mkdirSync(join(root, "sites/root"), { recursive: true });
    symlinkSync(join(root, "files"), join(root, "sites/root/files"));
    const readLog = await startLog(join(root, "journal"));
    mkdirSync("/run/sshd", { recursive: true });
    const server = spawn("unshare", ["--mount", "/usr/sbin/sshd", "-D", "-e", "-f", join(root, "sshd_config")], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    onTestFinished(() => {
      server.kill();
      rmSync(root, { recursive: true });
    });
    await new Promise<void>((resolve) => {
      server.stderr.on("data", (said) => String(said).includes("listening") && resolve());
    });
    const as = (name: string) => [
      "-i",
      join(root, name),
      "-o",
      "IdentitiesOnly=yes",
      "-o",
      "StrictHostKeyChecking=no",
      "-o",
      "UserKnownHostsFile=/dev/null",
      "-o",
      "BatchMode=yes",
    ];
    writeFileSync(join(root, "old.zip"), "an archive");
    const bring = (name: string) =>
      run(
        "sftp",
        [...as(name), "-P", String(port), "-b", "-", "root@127.0.0.1"],
        `put ${join(root, "old.zip")} import/\nls -1 /\n`,
      );
    const mark = join(root, "sites/root/uploading");
    expect(bring("stranger").stderr).toContain("Permission denied");
    expect(existsSync(mark)).toBe(false);
    const brought = bring("alice");
    expect(existsSync(mark)).toBe(true);
    expect(brought.stderr + brought.stdout).toContain("/import");
    expect(brought.stdout).not.toContain("etc");
    expect(readFileSync(join(root, "files/import/old.zip"), "utf8")).toBe("an archive");
    await expect.poll(readLog).toMatch(/internal-sftp\[\d+\]: open "\/import\/old\.zip" flags WRITE,CREATE/);
    const shell = run("ssh", [...as("alice"), "-p", String(port), "root@127.0.0.1", "id"]);
    expect(shell.stdout).not.toContain("uid=");
    const forwarded = run("ssh", [...as("alice"), "-p", String(port), "-W", `127.0.0.1:${port}`, "root@127.0.0.1"]);
    expect(forwarded.stderr).toMatch(/administratively prohibited|open failed/);
  },
);

const keeper = { name: "alice", key: `ssh-ed25519 ${"A".repeat(68)}`, from: ["198.51.100.0/24"] };
const proxy = sftpProxy(aCluster({ sites: [{ ...aSite("shop"), files: [keeper] }] }));

/** Writes the configuration of an nginx that only passes SFTP on; returns its path. */
function writeProxy(stream: string): string {
  const folder = mkdtempSync("/tmp/nonet-nginx-");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = `pid ${folder}/pid;\nerror_log stderr;\ninclude /etc/nginx/modules-enabled/*.conf;\nevents {}\n`;
  writeFileSync(join(folder, "nginx.conf"), text + stream.replace("/var/log/nginx", folder));
  return join(folder, "nginx.conf");
}

test.runIf(present("nginx"))("balancers pass SFTP on where somebody may use it", () => {
  expect(sftpProxy(aCluster({ sites: [aSite("shop")] }))).toBe("");
  expect(run("nginx", ["-t", "-c", writeProxy(proxy)]).stderr).toContain("test is successful");
});

test.runIf(present("nginx"))("a client reads through a balancer what a web server says, and is logged", async () => {
  const web = createServer((socket) => socket.end("SSH-2.0-test\r\n")).listen(0, "127.0.0.1");
  onTestFinished(() => void web.close());
  await once(web, "listening");
  const port = await freePort();
  const local = proxy
    .replaceAll(/server [\d.]+:2022/g, `server 127.0.0.1:${(web.address() as AddressInfo).port}`)
    .replace("listen 2022;", `listen 127.0.0.1:${port};`)
    .replace("listen [::]:2022;", "");
  expect(local).not.toContain("2022");
  const conf = writeProxy(local);
  const nginx = spawn("nginx", ["-g", "daemon off;", "-c", conf], { stdio: "ignore" });
  onTestFinished(async () => void (nginx.kill() && (await once(nginx, "exit"))));
  const read = async () => {
    const client = connect(port, "127.0.0.1");
    const [said] = (await once(client, "data")) as [Buffer];
    client.destroy();
    return String(said);
  };
  expect(await vi.waitFor(read, { timeout: 30_000 })).toBe("SSH-2.0-test\r\n");
  const readLog = () => readFileSync(join(conf, "../sftp.log"), "utf8");
  await expect.poll(readLog).toMatch(/^\d{4}-\S+ 127\.0\.0\.1 was connected to 127\.0\.0\.1:\d+ for /);
});

test("a web server listens for SFTP as soon as the firewall lets it in, also before the first site", () => {
  const cluster = aCluster({ files: [keeper] });
  const items = sftpStages(cluster, theNode(cluster, "web1"), secrets).flatMap((stage) => stage.items);
  expect(items.at(-1)?.want).toMatchObject({ unit: "nonet-sftp.service", running: true });
});
