import type { MailSettings } from "#core/settings/mail.ts";

/** A DNS record that receiving mail servers expect of a sender. */
export interface MissingRecord {
  readonly name: string;
  /** `null` if only the mail service knows it, or if an existing record must be changed by hand. */
  readonly value: string | null;
  /** One sentence for people. */
  readonly text: string;
}

/** TXT records by name. */
type TxtRecordsByName = Readonly<Record<string, readonly string[]>>;

/** Names of the SPF, DMARC and DKIM records of a domain. The DMARC policy of a parent domain applies, too. */
export function listRecordNames(domain: string, { dkim }: MailSettings): string[] {
  const labels = domain.split(".");
  const dmarcNames = labels.slice(0, -1).map((_, index) => `_dmarc.${labels.slice(index).join(".")}`);
  const dkimNames = dkim === undefined ? [] : [`${dkim}._domainkey.${domain}`];
  return [domain, ...dmarcNames, ...dkimNames];
}

/** Records that a domain lacks for its mail to be trusted. @param records at the names of `listRecordNames` */
export function findMissingRecords(domain: string, mail: MailSettings, records: TxtRecordsByName): MissingRecord[] {
  return [...checkSpf(domain, mail, records), ...checkDmarc(domain, records), ...checkDkim(domain, mail, records)];
}

function checkSpf(name: string, { spf }: MailSettings, records: TxtRecordsByName): MissingRecord[] {
  const fixByHand = (advice: string) => [{ name, value: null, text: `SPF: ${advice}` }];
  const [record, duplicate] = (records[name] ?? []).filter((text) => /^v=spf1(?:\s|$)/i.test(text));
  if (duplicate !== undefined) return fixByHand(`${name} has two records, which makes both invalid; merge them.`);

  if (record !== undefined) {
    if (spf === undefined || hasInclude(record, spf)) return [];
    return fixByHand(`add include:${spf} to the TXT record of ${name}, before its “all”.`);
  }
  if (spf === undefined) {
    return fixByHand(
      `${name} has no record. Your mail service provides the value. If you set “mail.spf”, Nonet can write the record.`,
    );
  }

  // Neutral about all other senders: the domain may send from elsewhere, too.
  const value = `v=spf1 include:${spf} ?all`;
  return [{ name, value, text: `SPF: ${name} TXT "${value}"` }];
}

function hasInclude(spfRecord: string, domain: string): boolean {
  const mechanisms = spfRecord.toLowerCase().split(/\s+\+?/);
  return mechanisms.includes(`include:${domain.toLowerCase()}`);
}

function checkDmarc(domain: string, records: TxtRecordsByName): MissingRecord[] {
  const hasPolicy = Object.entries(records).some(
    ([name, texts]) => name.startsWith("_dmarc.") && texts.some((text) => /^v=DMARC1/i.test(text)),
  );
  if (hasPolicy) return [];

  const name = `_dmarc.${domain}`;
  const value = "v=DMARC1; p=none";
  return [{ name, value, text: `DMARC: ${name} TXT "${value}"` }];
}

function checkDkim(domain: string, { dkim }: MailSettings, records: TxtRecordsByName): MissingRecord[] {
  if (dkim === undefined) return [];

  const name = `${dkim}._domainkey.${domain}`;
  if ((records[name] ?? []).length > 0) return [];
  return [{ name, value: null, text: `DKIM: ${name} has no record; your mail service provides the value.` }];
}
