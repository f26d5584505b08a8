/** Mails as programs hand them to sendmail. From memory of these programs. */
export interface Input {
  readonly name: string;
  readonly args?: readonly string[];
  readonly text: string | Buffer;
  /** The envelope's recipients; Ann where not told. */
  readonly to?: readonly string[];
  /** The envelope's sender, unless it is the site's. */
  readonly from?: string;
  /** What the relay must get, and must not. */
  readonly has?: readonly (string | RegExp)[];
  readonly lacks?: readonly (string | RegExp)[];
}

export const ann = "ann@people.test";
const bob = "bob@people.test";
const crlf = (text: string): string => text.replaceAll("\n", "\r\n");
const to = (list: string): string => crlf(`To: ${list}\nSubject: Hello\n\nText\n`);
const mail = (headers: string, body = "Text\n"): string => crlf(`To: ${ann}\nSubject: Hello\n${headers}\n\n${body}`);
const ownFrom = /^From: .*@shop\.example\.com>?\r$/m;
const attachment = Buffer.alloc(300_000, "Nonet\0").toString("base64").replaceAll(/.{76}/g, "$&\n");

const multipart = `--b1
Content-Type: text/plain; charset=UTF-8

Your invoice
--b1
Content-Type: application/pdf; name="invoice.pdf"
Content-Transfer-Encoding: base64

${attachment}
--b1--
`;

const wordpress = `To: ${ann}
Subject: =?UTF-8?Q?[B=C3=A4ckerei]_Passwort?=
 =?UTF-8?Q?_zur=C3=BCcksetzen?=
Date: Sat, 26 Dec 2026 09:00:00 +0000
From: WordPress <wordpress@shop.example.com>
Message-ID: <abc@shop.example.com>
X-Mailer: PHPMailer 6.9.1 (https://github.com/PHPMailer/PHPMailer)
MIME-Version: 1.0
Content-Type: text/plain; charset=UTF-8

https://shop.example.com/wp-login.php?action=rp&key=a=b
`;

export const inputs: readonly Input[] = [
  { name: "PHP 8, no From", text: to(ann), has: [ownFrom, /^Date: /m, /^Message-Id: <.+@.+>/im] },
  { name: "PHP 7, LF", text: `To: ${ann}\nSubject: Hello\n\nOne\nTwo\n`, has: ["\r\n\r\nOne\r\nTwo\r\n"] },
  {
    name: "mixed ends of lines",
    text: `To: ${ann}\r\nX-A: 1\nX-B: 2\r\n\r\nOne\nTwo\r\n`,
    has: ["X-A: 1\r\nX-B: 2", "One\r\nTwo"],
  },
  { name: "CR doubled by a program", text: `To: ${ann}\r\n\r\nOne\r\r\nTwo\rThree\r\n`, has: [/One\s+Two\s+Three/] },
  {
    name: "WordPress",
    text: crlf(wordpress),
    has: ["WordPress <wordpress@shop.example.com>", "<abc@shop.example.com>", "_zur=C3=BCcksetzen?=", "key=a=b"],
  },
  {
    name: "PHPMailer as sendmail",
    args: ["-oi", "-fwordpress@shop.example.com", "-t"],
    text: wordpress,
    from: "wordpress@shop.example.com",
  },
  {
    name: "-f apart",
    args: ["-t", "-i", "-f", "orders@shop.example.com"],
    text: to(ann),
    from: "orders@shop.example.com",
  },
  {
    name: "-f for bounces",
    args: ["-t", "-i", "-fbounce+42@shop.example.com"],
    text: to(ann),
    from: "bounce+42@shop.example.com",
  },
  { name: "-f of another site", args: ["-t", "-i", "-fboss@blog.example.org"], text: to(ann) },
  { name: "-f in a domain that the relay may not know", args: ["-t", "-i", "-fa@shop.example.net"], text: to(ann) },
  { name: "-f of a visitor", args: ["-t", "-i", "-fvisitor@else.test"], text: to(ann) },
  { name: "-f empty", args: ["-t", "-i", "-f", "<>"], text: to(ann) },
  {
    name: "-r and -F",
    args: ["-t", "-r", "a@shop.example.com", "-F", "The Shop"],
    text: to(ann),
    from: "a@shop.example.com",
    has: [ownFrom],
  },
  {
    name: "cron",
    args: ["-FCronDaemon", "-i", "-B8BITMIME", "-oem", ann],
    text: `From: root (Cron Daemon)\nTo: ${ann}\nSubject: Cron <shop@web1> php job.php\n\nDone\n`,
    has: [ownFrom],
  },
  {
    name: "Symfony with -t off",
    args: ["-oi", "-fa@shop.example.com", "--", bob],
    text: to(ann),
    from: "a@shop.example.com",
    to: [bob],
  },
  {
    name: "a recipient that begins with a hyphen",
    args: ["-i", "--", `-f${bob}`, ann],
    text: to(ann),
    to: [`-f${bob}`, ann],
  },
  { name: "echo into sendmail", args: [ann], text: "The disk is full\n", has: ["\r\n\r\nThe disk is full"] },
  { name: "echo with a subject", args: [ann], text: "Subject: Backup\nIt failed\n", has: ["\r\n\r\nIt failed"] },
  { name: "no body", text: `To: ${ann}\nSubject: Only this`, has: ["Subject: Only this\r\n"] },
  { name: "folded To", text: to(`${ann},\n\t${bob}`), to: [ann, bob] },
  {
    name: "Cc and Bcc",
    text: mail(`Cc: ${bob}\nBcc: eve@people.test,\n fay@people.test`),
    to: [ann, bob, "eve@people.test", "fay@people.test"],
    lacks: [/eve@|fay@|^Bcc/im],
  },
  { name: "only BCC", text: crlf(`To: undisclosed-recipients:;\nBCC: ${ann}\n\nText\n`), lacks: [ann] },
  { name: "empty To", text: crlf(`To: \nSubject: News\nBcc: ${ann}\n\nText\n`) },
  { name: "the same one twice", text: mail(`Cc: ${ann}`) },
  { name: "a quoted comma", text: to(`"Miller, Ann" <${ann}>, ${bob}`), to: [ann, bob] },
  { name: "an unquoted comma", text: to(`Miller, Ann <${ann}>`) },
  { name: "a comma at the end", text: to(`${ann}, `) },
  { name: "an address as the name", text: to(`${ann} <${ann}>`) },
  { name: "semicolons", text: to(`${ann}; ${bob}`), to: [ann, bob] },
  { name: "raw umlauts in a name", text: to(`Änne Müller <${ann}>`) },
  { name: "an encoded comma", text: to(`=?UTF-8?Q?M=C3=BCller=2C_Ann?= <${ann}>`) },
  { name: "plus and apostrophe", text: to("o'neil+shop@people.test"), to: ["o'neil+shop@people.test"] },
  { name: "IDN", text: to("ann@bücher.test"), to: ["ann@xn--bcher-kva.test"], has: ["To: ann@xn--bcher-kva.test"] },
  { name: "invisible characters around addresses", text: to(`${ann}\u200B,\u00A0${bob}`), to: [ann, bob] },
  { name: "nested comments", text: to(`${ann} (Lee, Ann (was ${bob})), (was ${bob} (gone)) ${ann}`) },
  {
    name: "a mail that is sent on",
    text: `Resent-To: ${ann}\nResent-Bcc: ${bob}\n${to("vera@people.test")}`,
    to: [ann, bob],
    lacks: [bob],
  },
  { name: "IDN with a sharp s", text: to("ann@Straße.test"), to: ["ann@xn--strae-oqa.test"] },
  {
    name: "smileys in names",
    text: to(`Ann :( <${ann}>, Bob :) <${bob}>`),
    to: [ann, bob],
    has: [`"Ann :(" <${ann}>`],
  },
  { name: "smileys between addresses", text: to(`:( ${ann} :) ${bob}`), to: [ann, bob] },
  { name: "inches in names", text: to(`Ann 5" <${ann}>, Bob 7" <${bob}>`), to: [ann, bob], has: ['5\\""'] },
  { name: "a quote that is not closed", text: to(`"Ann <${ann}>, "Bob" <${bob}>`), to: [ann, bob] },
  { name: "a bracket that is not closed", text: to(`Ann <${ann}, Bob <${bob}>`), to: [ann, bob] },
  { name: "a missing comma", text: to(`Ann <${ann}> ${bob}`), to: [ann, bob] },
  { name: "an address in quotes", text: to(`"${ann}", ${bob}`), to: [ann, bob] },
  { name: "another address in a quoted name", text: to(`"Bob <${bob}>" <${ann}>`) },
  { name: "another address in a comment", text: to(`${ann} (was ${bob})`) },
  { name: "an at sign in a name", text: to(`Ann@Work <${ann}>`) },
  { name: "a quoted local part", text: to('"ann miller"@people.test'), to: ['"ann miller"@people.test'] },
  { name: "markup in a name", text: to(`<b>Ann</b> <${ann}>`) },
  {
    name: "a word for the recipients in Bcc",
    text: `To: Subscribers\nBcc: ${ann}\n\nText\n`,
    has: ["To: Subscribers\r"],
  },
  { name: "a group", text: to(`Team: ${ann}, ${bob};`), to: [ann, bob], has: [`To: Team: ${ann}, ${bob};`] },
  {
    name: "dots doubled without -i",
    args: ["-t"],
    text: mail("X-A: 1", "..htaccess\n..\n...\n"),
    has: ["\n.htaccess\r\n.\r\n..\r\n"],
  },
  {
    name: "dots not doubled without -i",
    args: ["-t"],
    text: mail("X-A: 1", "..a\n.\nEnd\n"),
    has: ["\n..a\r\n.\r\nEnd"],
  },
  {
    name: "a link at the end of a long line",
    text: mail("X-A: 1", `${"あ".repeat(322)}https://shop.example.com/reset?key=abcdef\n`),
    has: ["charset=utf-8", "quoted-printable", "MIME-Version: 1.0"],
    lacks: ["\r\n "],
  },
  {
    name: "a comma in the sender's name",
    text: mail("From: Meier, Sons & Co <info@shop.example.com>"),
    has: ['From: "Meier, Sons & Co" <info@shop.example.com>'],
  },
  {
    name: "words after the sender's address",
    text: mail("From: Shop <info@shop.example.com> Team, Berlin"),
    has: ['From: "Shop" <info@shop.example.com>'],
  },
  {
    name: "a visitor's name in a comment",
    text: mail("From: vera@else.test (Vera)"),
    has: ['From: "Vera" <noreply@shop.example.com>'],
  },
  {
    name: "a sender in a subdomain",
    text: mail("From: Shop News <news@mail.shop.example.com>"),
    has: ['From: "Shop News" <noreply@shop.example.com>'],
  },
  { name: "8 bits", text: mail("Content-Type: text/plain; charset=UTF-8", "Grüße 🎉\n"), has: ["Grüße 🎉"] },
  { name: "Latin-1", text: Buffer.from(mail("From: Jürgen <j@else.test>", "Grüße\n"), "latin1"), has: [ownFrom] },
  { name: "dots", text: mail("X-A: 1", "One\n.\n..\n.two\nEnd\n"), has: ["One\r\n.\r\n..\r\n.two\r\nEnd"] },
  {
    name: "From in the body",
    text: mail("X-A: 1", "From here\nBcc: eve@people.test\n"),
    has: ["\r\nFrom here\r\nBcc: eve@"],
  },
  {
    name: "HTML in one line",
    text: mail("Content-Type: text/html", `${"<p>A word</p> ".repeat(300)}End\n`),
    has: ["End"],
  },
  {
    name: "a long To",
    text: to(Array.from({ length: 5 }, (_, n) => `${"Long name ".repeat(25)}<p${n}@people.test>`).join(", ")),
    to: Array.from({ length: 5 }, (_, n) => `p${n}@people.test`),
  },
  {
    name: "an attachment",
    text: mail('MIME-Version: 1.0\nContent-Type: multipart/mixed;\n boundary="b1"', multipart),
    has: [crlf(multipart)],
  },
  {
    name: "a visitor as From",
    text: mail("From: Vera Visitor <vera@else.test>"),
    has: [ownFrom, /^Reply-To: .*vera@else\.test/m],
  },
  {
    name: "a visitor with umlauts and a comma",
    text: mail('From: "Müller, Jörg" <j@else.test>'),
    has: [ownFrom, /^Reply-To: .*j@else\.test/m],
  },
  {
    name: "a visitor and a Reply-To",
    text: mail("From: vera@else.test\nReply-To: help@else.test"),
    has: [ownFrom, /^Reply-To: help@/m],
    lacks: [/^Reply-To: .*vera/m],
  },
  { name: "another site as From", text: mail("From: boss@blog.example.org"), has: [ownFrom] },
  { name: "another site as the name", text: mail("From: boss@blog.example.org <a@shop.example.com>"), lacks: ["boss"] },
  { name: "a CR in a header", text: mail("X-Name: Vera\rBcc: eve@people.test"), has: ["X-Name: Vera Bcc"] },
  { name: "two From", text: mail("From: a@shop.example.com\nFrom: boss@blog.example.org"), has: [ownFrom] },
  {
    name: "From in capitals",
    text: mail("FROM: Shop <Info@Shop.Example.COM>"),
    has: [/Info@shop\.example\.com/i],
    lacks: [/^Reply-To/m],
  },
];

export const passwords = [
  "it's",
  'say "hi"',
  String.raw`back\slash\\`,
  "two  spaces ",
  "#hash # more",
  String.raw`'\'"\"`,
  "a=b,c$HOME",
  "pässwörd",
];
