/** Largest upload in MB: for balancers, web servers and PHP, unless `nonet.yaml` has `client_max_body_size`. */
export const uploadMb = 64;

/**
 * The most requests of one site that a balancer keeps open per processor, including WebSockets. That many take half the
 * memory of a Nanode (1 GB).
 */
export const requestsPerSite = 5000;

/**
 * The beginning of `nginx.conf`. Its limits are high because requests pile up during a storage failover: a balancer
 * holds two connections for each request, and a file descriptor for each connection.
 */
export const nginxHead = headOf("www-data");

/**
 * The user as which nginx runs on web servers. It is not `www-data`, because that user owns the cluster's single
 * default site, which other sites could then reach through nginx.
 */
export const webUser = "nonet-web";
/**
 * The beginning of a web server's `nginx.conf`. It has its own temporary folders, because it may replace an nginx that
 * ran as another user.
 */
export const webHead = `${headOf(webUser, "/var/log/nginx/access.log combined buffer=64k flush=1s")}${temporaryFiles()}`;

/**
 * The beginning of the configuration of a web server's second nginx. It has no access log, because the first nginx logs
 * its requests.
 */
export const secondWebHead = (folder: string, workers: number): string =>
  headOf(webUser, "off", String(workers), `${folder}/nginx.pid`, "stderr") + temporaryFiles();

/**
 * The directives for a web server's temporary files. Responses are never buffered on disk: the balancers buffer them
 * for slow visitors, and pages can then be served even when the disk is full.
 */
function temporaryFiles(): string {
  const kinds = ["client_body", "proxy", "fastcgi"];
  const places = kinds.map((kind) => `  ${kind}_temp_path /var/lib/nginx/web-${kind};\n`).join("");
  return `${places}  proxy_max_temp_file_size 0;
  fastcgi_max_temp_file_size 0;
  # A balancer whose temporary file is full reads on only once the visitor has taken all of it.
  send_timeout 6h;
`;
}

function headOf(
  user: string,
  accessLog = "/var/log/nginx/access.log",
  workers = "auto",
  pid = "/run/nginx.pid",
  errorLog = "/var/log/nginx/error.log",
): string {
  return `user ${user};
worker_processes ${workers};
worker_rlimit_nofile 65536;
pid ${pid};
pcre_jit on;
include /etc/nginx/modules-enabled/*.conf;
events {
  worker_connections ${workers === "auto" ? 32_768 : 8192};
}
http {
  server_tokens off;
  access_log ${accessLog};
  error_log ${errorLog};
  client_max_body_size ${uploadMb}m;
  keepalive_requests 10000;
  # One allocation has room for the headers and variables of a request.
  request_pool_size 16k;
`;
}

const ciphers = [
  "ECDHE-ECDSA-AES128-GCM-SHA256",
  "ECDHE-RSA-AES128-GCM-SHA256",
  "ECDHE-ECDSA-AES256-GCM-SHA384",
  "ECDHE-RSA-AES256-GCM-SHA384",
  "ECDHE-ECDSA-CHACHA20-POLY1305",
  "ECDHE-RSA-CHACHA20-POLY1305",
];

/** Mozilla's intermediate configuration (https://ssl-config.mozilla.org), without the ciphers that need a file of their own. */
export const tlsSettings = `  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_ciphers ${ciphers.join(":")};
  ssl_prefer_server_ciphers off;
  ssl_session_cache shared:tls:10m;
  ssl_session_timeout 1d;
  ssl_session_tickets off;
`;

/**
 * `listen` directives for IPv4 and IPv6. nginx 1.25 and later deprecate `http2` as a parameter of `listen`, but older
 * versions have no alternative.
 */
export const listen = (port: string, indent = "  "): string =>
  [port, `[::]:${port}`].map((address) => `${indent}listen ${address};\n`).join("");

/** Escapes the words that are reserved in a `map`. */
export const escapeMapKey = (key: string): string => key.replace(/^(?:default|hostnames|include|volatile)$/, "\\$&");

/** A hash bucket size that fits the longest valid domain name. nginx does not start if a name does not fit. */
export const longNames = "server_names_hash_bucket_size 512;\n";

/** Compresses what is text; pictures and archives are compressed already. */
export const compression = `  gzip on;
  gzip_vary on;
  gzip_proxied any;
  gzip_min_length 1000;
  gzip_types text/plain text/css text/xml text/javascript application/javascript application/json application/xml
    application/rss+xml application/manifest+json application/wasm image/svg+xml font/ttf font/otf;
`;

/** The path at which a web server's nginx answers without using PHP, the database or the storage. */
export const livenessPath = "/.nonet/web";

/** The certificate and key of a web server, for the balancers. */
export const webCertificateFile = "/etc/nginx/web.pem";

/** A balancer's certificate for domains that have none of their own, with its chain and key. */
export const defaultCertificateFile = "/etc/nginx/site.pem";

/**
 * The folder with a balancer's publicly trusted certificates and the nginx configuration that uses them. Without such a
 * certificate, its files are absent.
 */
export const trustedFolder = "/etc/nginx/trusted";

/** Where balancers keep the trusted certificate of this name. */
export const certificateFile = (name: string): string => `${trustedFolder}/${name}.pem`;
