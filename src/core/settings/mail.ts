import { z } from "zod";

const host = String.raw`[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?`;

/** A mail address without a display name, safe to use in a header and on a command line. */
export const MailAddress = z
  .string()
  .max(254)
  .regex(new RegExp(String.raw`^\w[\w.+-]*@${host}\.[A-Za-z0-9-]+$`), "a mail address looks like ops@example.org");

/** The relay through which a cluster sends all its mail. */
export const MailSettings = z.strictObject({
  relay: z
    .string()
    .regex(new RegExp(String.raw`^${host}(?::[1-9]\d{0,4})?$`), {
      error: "a relay looks like smtp.example.net or smtp.example.net:587",
    })
    .refine((relay) => Number(relay.split(":")[1] ?? 0) <= 65_535, "a port is at most 65535")
    .meta({
      description:
        "This is the SMTP server of your mail service. The default port is 2525, except for Amazon SES, Google and Microsoft 365, whose ports Nonet knows.",
      examples: ["smtp.example.net"],
    }),
  user: z
    .string()
    .regex(/^[!-~]+$/, "a user name has no spaces")
    .meta({
      description: "This is your user name at the mail service. Put its password in `MAIL_PASSWORD`.",
      examples: ["nonet"],
    }),
  spf: z
    .string()
    .regex(/^[\w-]+(?:\.[\w-]+)+$/, "write only the domain after include:, like spf.example.net")
    .optional()
    .meta({
      description: "Your mail service asks for this domain after `include:` in SPF records. `/mail test` uses it.",
      examples: ["spf.example.net"],
    }),
  dkim: z
    .string()
    .regex(/^[\w-]+$/, "write only the selector before ._domainkey, like s1")
    .optional()
    .meta({ description: "This is your mail service's DKIM selector. `/mail test` uses it.", examples: ["s1"] }),
  alarms: z
    .array(MailAddress)
    .default([])
    .meta({
      description:
        "admin1 sends a mail to these addresses when the bot has been silent for five minutes. The first address is also the sender.",
      examples: [["ops@example.org"]],
    }),
});
export type MailSettings = z.infer<typeof MailSettings>;

/** Sender address and rate limit of a site's mail. */
export const SiteMail = z.strictObject({
  from: MailAddress.optional().meta({
    title: "mail sender",
    description:
      "The site's mail is sent from this address. The default is `noreply@` (`wordpress@` for WordPress) followed by the site's first domain.",
    examples: ["shop@example.org"],
  }),
  hourly: z
    .int()
    .min(0)
    .max(100_000)
    .default(200)
    .meta({
      title: "hourly mail limit",
      description: "The site may send mail to this many recipients per hour. Any further mail is held.",
      examples: [200],
    }),
});

/** Most relays offer it, because hosters such as Linode block 25, 465 and 587. */
const defaultPort = 2525;

/** Relays that do not offer the default port. */
const knownPorts = [
  // docs.aws.amazon.com/ses/latest/dg/smtp-connect.html
  { hosts: /^email-smtp(?:-fips)?\.[\w-]+\.(?:amazonaws\.com|api\.aws)$/i, port: 2587 },
  { hosts: /^smtp(?:-relay)?\.(?:gmail|googlemail)\.com$/i, port: 587 },
  { hosts: /^smtp\.office365\.com$/i, port: 587 },
];

/** Host and port of the relay. Without a port in the settings, it is one that the relay is known to offer. */
export function parseRelay({ relay }: Pick<MailSettings, "relay">): { readonly host: string; readonly port: number } {
  const [name = "", port] = relay.split(":");
  const knownPort = knownPorts.find(({ hosts }) => hosts.test(name))?.port;
  return { host: name, port: Number(port ?? knownPort ?? defaultPort) };
}
