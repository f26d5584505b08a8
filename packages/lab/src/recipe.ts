import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { PackagesMode } from "./settings.ts";
import { LabError } from "./shell.ts";

/**
 * Run by mmdebstrap in the finished tree, `$1`, before anything else: Debian 13 packs each module of the kernel. A translated
 * machine would spend seconds on them at each boot, and an initial file system with packed files is none that `image.sh` can
 * unpack.
 */
const unpackModules = `find "$1/lib/modules" -name "*.ko.xz" -exec unxz {} +
for kernel in "$1"/lib/modules/*; do chroot "$1" depmod "\${kernel##*/}"; done`;

/** The operating systems that machines run, by the ids of Linode's images. */
export const systems = {
  "linode/debian12": { name: "Debian 12", suite: "bookworm", php: "8.2", dhcpClient: "isc-dhcp-client", prepare: [] },
  "linode/debian13": {
    name: "Debian 13",
    suite: "trixie",
    php: "8.4",
    dhcpClient: "dhcpcd-base",
    prepare: [unpackModules],
  },
} as const;
export type SystemId = keyof typeof systems;
/** The one that is built before a machine asks for it. */
export const usualSystem: SystemId = "linode/debian13";

/** @throws `LabError` when the lab has no such image. */
export function systemById(id: string): SystemId {
  if (Object.hasOwn(systems, id)) return id as SystemId;
  throw new LabError(`The lab has no image ${id}; it has ${Object.keys(systems).join(" and ")}.`);
}

/** What a Linode's Debian has from the start, with a kernel of its own. */
const base = [
  "ca-certificates",
  "curl",
  "dbus",
  "e2fsprogs",
  "ifupdown",
  "initramfs-tools",
  "iproute2",
  "iptables",
  "iputils-ping",
  "kmod",
  "less",
  "linux-image-cloud-amd64",
  "netbase",
  "openssh-server",
  "procps",
  "python3-minimal",
  "qemu-guest-agent",
  "sudo",
  "systemd",
  "systemd-sysv",
  "udev",
  "wget",
  "zstd",
] as const;

/** What the roles of a cluster need, with this version of PHP. */
const rolesWith = (php: string): readonly string[] => [
  "bzip2",
  "chrony",
  "composer",
  "conntrack",
  "corosync",
  "corosync-qdevice",
  "corosync-qnetd",
  "cron",
  "drbd-utils",
  "frr",
  "gawk",
  "git",
  "git-lfs",
  "iptables-persistent",
  "iputils-arping",
  "libmonitoring-plugin-perl",
  "libnginx-mod-http-lua",
  "libnginx-mod-stream",
  "libnss3-tools",
  "mariadb-backup",
  "mariadb-client",
  "mariadb-server",
  "monitoring-plugins-basic",
  "monitoring-plugins-contrib",
  "nagios-nrpe-plugin",
  "nagios-nrpe-server",
  "nagios4",
  "netfilter-persistent",
  "nfs-common",
  "nfs-kernel-server",
  "nginx",
  "nullmailer",
  "openssl",
  "pacemaker",
  "pacemaker-cli-utils",
  "pcs",
  "python3-pymysql",
  "quota",
  ...["bcmath", "curl", "fpm", "gd", "intl", "mbstring", "mysql", "soap", "xml", "zip"].map(
    (part) => `php${php}-${part}`,
  ),
  "resource-agents",
  "restic",
  "unzip",
  "xz-utils",
];

/** Useful on a node now and then, or needed by some sites only: on the lab's mirror, never in the image. */
const extras = ["apache2-bin", "media-types", "nmap", "nodejs", "npm", "tcpdump", "tree"] as const;

/** What goes into the image, and what is only kept on the mirror. */
export interface Recipe {
  /** `Debian 13` */
  readonly name: string;
  /** Release of Debian, as its mirrors call it. */
  readonly suite: string;
  readonly install: readonly string[];
  readonly download: readonly string[];
  /** Commands for the shell, run before the script. */
  readonly prepare: readonly string[];
  /** Script that makes the new system look freshly installed. */
  readonly script: string;
  /** Changes whenever anything in the recipe does. */
  readonly key: string;
}

/** The recipe of an image. */
export function recipe(system: SystemId, mode: PackagesMode, rootDiskMb: number): Recipe {
  const { name, suite, php, dhcpClient, prepare } = systems[system];
  const roles = rolesWith(php);
  const install = mode === "image" ? [...base, dhcpClient, ...roles] : [...base, dhcpClient];
  const download = mode === "image" ? [...extras] : [...roles, ...extras];
  const script = fileURLToPath(new URL("image.sh", import.meta.url));
  const parts = JSON.stringify([suite, install, download, rootDiskMb, readFileSync(script, "utf8"), ...prepare]);
  const key = `${mode}-${createHash("sha256").update(parts).digest("hex").slice(0, 12)}`;
  return { name, suite, install, download, prepare, script, key };
}
