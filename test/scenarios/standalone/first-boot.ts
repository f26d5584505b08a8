import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { expect } from "vitest";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { defaultRegions } from "#packages/lab/src/api/catalog.ts";
import { startLab } from "#packages/lab/src/daemon.ts";
import { mirrorName } from "#packages/lab/src/dnsmasq.ts";
import { probeAbilities } from "#packages/lab/src/host-check.ts";
import type { Machine } from "#packages/lab/src/hypervisor.ts";
import { ensureImage } from "#packages/lab/src/images.ts";
import { realMachines } from "#packages/lab/src/machines.ts";
import { gatewayOf } from "#packages/lab/src/network.ts";
import { usualSystem } from "#packages/lab/src/recipe.ts";
import { teardown } from "#packages/lab/src/teardown.ts";
import { keyPair, machine, ownSettings, sshdAnswers } from "#test/harness/lab/own-lab.ts";
import { imageProblems } from "#cluster/machine/ops/facts/image-problems.ts";
import { publicAddress } from "#cluster/machine/ops/public-address.ts";
import { retryAssertion } from "#test/harness/poll-until.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

async function play(): Promise<void> {
  const findAddress = (kind: "ipv4Prefix" | "extraIpv4Prefix", host: number) =>
    `${defaultRegions[0]?.[kind].replace("198.18", settings.net)}.${host}`;

  async function bootBalancer(id: number, networkHelper: boolean, additional: string[] = []) {
    const key = await keyPair(dirname(settings.stateDir), `key${id}`);
    const own = findAddress("ipv4Prefix", id);
    const usual = machine(settings.net, id, "lb", key, key);
    const interfaces = usual.interfaces.map((card) => ({ ...card, ipv4: [own, ...additional] }));
    const booted: Machine = { ...usual, interfaces, networkHelper };
    await hypervisor.boot(booted);
    await sshdAnswers(own);
    const run = (script: string) => onNode(settings.stateDir, booted.label, ["sh", "-c", script]);
    const listAddresses = async () => (await run("ip -o -4 address show dev eth0")).match(/(?<=inet )[\d.]+/g);
    /** Returns the state that it found. */
    const makeStatic = async (floatingAddress: string) => {
      const address = `${own}/24`;
      const want = { address, gateway: gatewayOf(own), floatingAddress, usesDhcp: false, hasFloatingAddress: false };
      const read = async () => publicAddress.source.parse(await run(publicAddress.source.read([want])), [want])[0];
      const found = await read();
      for (const action of publicAddress.apply(want, [], undefined))
        if (action.kind === "run") await run(action.script);
      expect(await read()).toEqual(want);
      return found;
    };
    return { booted, own, run, listAddresses, makeStatic };
  }

  async function giveUpFloating(id: number, kind: "ipv4Prefix" | "extraIpv4Prefix"): Promise<void> {
    const floating = findAddress(kind, 12);
    const { own, run, listAddresses, makeStatic } = await bootBalancer(id, true, [floating]);
    expect(await listAddresses()).toEqual([floating, own]);
    expect(await makeStatic(floating)).toMatchObject({ usesDhcp: false, hasFloatingAddress: true });
    expect(await listAddresses()).toEqual([own]);
    expect(await run(`ip route get ${settings.net}.254.2`)).toContain(`src ${own} `);
  }

  const settings = await ownSettings();
  const image = await ensureImage(settings, usualSystem, console.log);
  const abilities = await probeAbilities(settings, image, console.log);
  const running = await startLab(settings, abilities);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    await running.close();
    await teardown(settings.stateDir, { keepDaemon: true });
    await rm(dirname(settings.stateDir), { recursive: true });
  });
  const hypervisor = realMachines({ settings, lab: running.lab, abilities });

  await playParts({
    "DHCP moves it to an added address that is lower, unless its own was made static": async () => {
      const [leased, fixed] = await Promise.all([bootBalancer(20, false), bootBalancer(21, false)]);
      const [first, second] = [findAddress("extraIpv4Prefix", 10), findAddress("extraIpv4Prefix", 11)];
      expect(await fixed.makeStatic(second)).toMatchObject({ usesDhcp: true });
      await hypervisor.setAddresses(21, [fixed.own, second]);
      await hypervisor.setAddresses(20, [leased.own, first]);
      await retryAssertion(150, async () => expect(await leased.listAddresses()).toEqual([first]));
      expect(await fixed.listAddresses()).toEqual([fixed.own]);
      expect(await fixed.run("ps -eo comm")).not.toMatch(/dhcpcd|dhclient/);
      expect(await fixed.run(`getent hosts ${mirrorName}`)).toContain(mirrorName);
    },

    "a rebuilt lb1 gives up a floating address from another subnet": async () => {
      await giveUpFloating(22, "extraIpv4Prefix");
    },

    "a rebuilt lb1 gives up a floating address from its own subnet": async () => {
      await giveUpFloating(23, "ipv4Prefix");
    },

    "its resolvers work after a restart without Network Helper, and its check names what is missing": async () => {
      const { booted, own, run } = await bootBalancer(24, true);
      await hypervisor.shutdown(booted.id, 60_000);
      await hypervisor.boot({ ...booted, networkHelper: false });
      await sshdAnswers(own);
      const listProblems = async (name: string) => imageProblems([name]).parse(await run(imageProblems([name]).script));
      expect(await listProblems("tree")).toEqual([]);
      expect(await listProblems("php5")).toEqual(["it cannot install the packages (E: Unable to locate package php5)"]);
      await run("ip link delete eth1; systemctl disable networking; : >/etc/resolv.conf");
      await run("sed -i /drbd/d /lib/modules/*/modules.dep");
      expect(await listProblems("tree")).toEqual([
        "it has no VLAN interface eth1",
        "its network is not managed by ifupdown",
        "its kernel has no module drbd",
        expect.stringMatching(/^it cannot fetch package lists .*resolv/),
      ]);
    },
  });
}

export const firstBoot: StandaloneScenario = {
  name: "first-boot",
  happens: "machines boot with DHCP or Network Helper, and get additional addresses",
  holds: "each keeps its own address and its resolvers",
  minutes: 4,
  needs: "nothing",
  run: "on request",
  play,
};
