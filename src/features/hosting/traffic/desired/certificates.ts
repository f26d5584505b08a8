import type { Cluster } from "../../../../core/cluster/cluster.ts";
import { isWildcard } from "../../../../core/settings/domain.ts";
import type { DesiredItem } from "../../../../core/cluster/operation.ts";
import type { Certificate } from "../../../../core/cluster/certificate.ts";
import { withKey, type ClusterSecrets } from "../../../../core/cluster/secrets.ts";
import { assignCertificates } from "../../../../core/cluster/site-certificates.ts";
import { fileItem } from "../../../../cluster/machine/ops/file.ts";
import { absentItem, directoryItem } from "../../../../cluster/machine/ops/paths.ts";
import { unitItem, type UnitMore } from "../../../../cluster/machine/ops/systemd.ts";
import { forwardingFile, forwardingItem } from "../../../../cluster/balancer/desired/forwarding.ts";
import {
  listen,
  longNames,
  certificateFile,
  defaultCertificateFile,
  trustedFolder,
} from "../../../../cluster/nginx/desired/nginx.ts";

const httpFile = `${trustedFolder}/http.conf`;
const serverFile = `${trustedFolder}/server.conf`;

/** `include` directives for a load balancer's `nginx.conf`. They are globs, because the files need not exist. */
export const includeTrusted = {
  http: `  include ${trustedFolder}/http*.conf;\n`,
  server: `    include ${trustedFolder}/server*.conf;\n`,
};

/** `server_name` of a domain. A wildcard of nginx matches several labels, that of a certificate only one. */
const serverName = (domain: string): string =>
  isWildcard(domain) ? `~^[^.]+${domain.slice(1).replaceAll(".", String.raw`\.`)}$` : domain;

/**
 * Server blocks for domains with a trusted certificate. Plain HTTP redirects to HTTPS, except for ACME challenges. Those
 * are answered by HTTPS as well, because a proxy in front of the site may redirect or forward them there.
 */
const securedServers = (name: string, domains: readonly string[]): string => {
  const names = `  server_name ${domains.map(serverName).join(" ")};\n`;
  return `server {
${listen("80")}${names}  include ${serverFile};
  location / {
    return 301 https://$host$request_uri;
  }
}
server {
${listen("443 ssl http2")}${names}  ssl_certificate ${certificateFile(name)};
  ssl_certificate_key ${certificateFile(name)};
  include ${serverFile};
  include ${forwardingFile};
}
`;
};

/**
 * Stateless answer to ACME's `http-01` challenges, the same on both load balancers and for every order. That is safe,
 * because an order of another account than Nonet's expects another thumbprint.
 */
const challengeLocation = (thumbprint: string): string => `location ~ ^/\\.well-known/acme-challenge/([-_a-zA-Z0-9]+)$ {
  default_type text/plain;
  return 200 "$1.${thumbprint}";
}
`;

const certificateItem = (path: string, certificate: Certificate): DesiredItem =>
  fileItem(path, withKey(certificate), { mode: "0600" });

/** Certificates of sites on a load balancer, with their nginx server blocks. Each file precedes those that name it. */
export function certificateItems({ blueprint }: Cluster, { site, acme }: ClusterSecrets): DesiredItem[] {
  if (acme === undefined) {
    const defaultCertificate = certificateItem(defaultCertificateFile, site);
    return [forwardingItem, defaultCertificate, absentItem(httpFile), absentItem(serverFile)];
  }

  const { thumbprint, certificates } = acme;
  const served = [...assignCertificates(blueprint, certificates)].flatMap(([name, domains]) => {
    const certificate = certificates.get(name);
    return certificate === undefined ? [] : [{ name, domains, certificate }];
  });
  const unused = [...certificates.keys()].filter((name) => served.every((other) => other.name !== name));
  const servers = served.map(({ name, domains }) => securedServers(name, domains)).join("");

  return [
    forwardingItem,
    directoryItem(trustedFolder),
    ...served.map(({ name, certificate }) => certificateItem(certificateFile(name), certificate)),
    fileItem(serverFile, challengeLocation(thumbprint)),
    fileItem(httpFile, longNames + servers),
    // Clients without SNI get the first certificate, too.
    certificateItem(defaultCertificateFile, served[0]?.certificate ?? site),
    ...unused.map((name) => absentItem(certificateFile(name))),
  ];
}

/** nginx on a balancer, which reloads its configuration without closing connections. Pacemaker starts it at boot. */
export const balancerUnit = (watched: readonly string[], more: UnitMore = {}): DesiredItem =>
  unitItem("nginx.service", {
    enabled: false,
    watch: [...watched, defaultCertificateFile, forwardingFile, trustedFolder],
    onChange: "reload",
    validate: ["nginx", "-t", "-q"],
    ...more,
  });

/**
 * Reloads nginx for new certificates, but never starts it. If Pacemaker's first look after a boot finds nginx in the middle of a
 * start, the public address waits 80 s for that look to time out.
 */
export const certificateReload: DesiredItem = balancerUnit([], { staysStopped: true });
