const loopback = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/;

/**
 * Refuses requests that another website makes a browser send to a page of the demo or a stand-in. Such a site names itself in
 * `Origin`, or in `Host` if its name resolves to this machine (DNS rebinding). Any port is allowed, because tunnels change it.
 */
export function refuseForeignRequest({ url, headers }: Request): Response | undefined {
  const host = headers.get("host") ?? new URL(url).host;
  const origin = headers.get("origin");
  if (loopback.test(host) && (origin === null || origin === `http://${host}`)) return undefined;
  return new Response("This page answers only to itself, at 127.0.0.1 or localhost.", { status: 403 });
}
