import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { z } from "zod";

/** An alert of the service, with all events about it. */
export interface FakeIncident {
  readonly key: string;
  readonly summary: string;
  readonly events: readonly z.infer<typeof Event>[];
  state: "triggered" | "acknowledged" | "resolved";
}

/** Bytes of an event (developer.pagerduty.com, Events API v2 overview). */
const maxBytes = 512 * 1024;
const missing = (name: string) => `'${name}' is missing or blank`;
const filled = (name: string) => z.string(missing(name)).trim().min(1, missing(name));
const severities = ["critical", "warning", "error", "info"] as const;

/**
 * An event as PagerDuty's OpenAPI document has it (PagerDuty/api-schema, events-v2), with the limits of its guide and the
 * words that others have recorded. Stricter in one thing: it takes no fields that the document does not name.
 */
const Event = z.strictObject({
  routing_key: filled("routing_key")
    .length(32, "Length of 'routing_key' is incorrect (should be 32 characters)")
    .regex(/^[A-Za-z0-9]+$/, "'routing_key' cannot contain non-alphanumeric characters."),
  event_action: z.enum(["trigger", "acknowledge", "resolve"], missing("event_action")),
  dedup_key: filled("dedup_key").max(255, "'dedup_key' is too long (maximum is 255 characters)").optional(),
  payload: z
    .strictObject({
      summary: filled("payload.summary").max(1024, "'summary' is too long (maiximum is 1024 characters)"),
      source: filled("payload.source"),
      severity: z.enum(
        severities,
        "'payload.severity' is invalid (must be one of the following: 'critical', 'warning', 'error' or 'info')",
      ),
      timestamp: z.iso.datetime({ offset: true, error: "'payload.timestamp' is invalid" }).optional(),
      component: z.string().optional(),
      group: z.string().optional(),
      class: z.string().optional(),
      custom_details: z.record(z.string(), z.unknown()).optional(),
    })
    .optional(),
  client: z.string().optional(),
  client_url: z.url().optional(),
  links: z.array(z.strictObject({ href: z.url(), text: z.string().optional() })).optional(),
  images: z.array(z.strictObject({ src: z.url({ protocol: /^https$/ }), href: z.url().optional() })).optional(),
});

/** A strict stand-in for PagerDuty's Events API v2, with one service. */
export class FakePagerDuty {
  readonly key = "e93facc04764012d7bfb002500d5d1a6";
  readonly incidents: FakeIncident[] = [];
  /** Answers of each request: its status, with the errors of a refusal. */
  readonly answers: (readonly [status: number, ...errors: string[]])[] = [];
  readonly #server = createServer((request, response) => {
    void this.#answer(request).then(([status, body]) => {
      response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
      this.#check();
    });
  });
  readonly #faults: number[] = [];
  #waiting: { readonly isMet: () => boolean; readonly resolve: () => void }[] = [];

  /** `http://127.0.0.1:PORT/v2/`. */
  get apiUrl(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/v2/`;
  }

  static async open(): Promise<FakePagerDuty> {
    const service = new FakePagerDuty();
    service.#server.listen(0, "127.0.0.1");
    await once(service.#server, "listening");
    return service;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, "close");
  }

  /** Answers the next requests with these statuses, and takes nothing: 429 when there are too many, 5xx in an outage. */
  failWith(...statuses: readonly number[]): void {
    this.#faults.push(...statuses);
  }

  /** Resolves once it is so. */
  until(isMet: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ isMet, resolve });
    this.#check();
    return promise;
  }

  #check(): void {
    for (const { isMet, resolve } of this.#waiting) if (isMet()) resolve();
    this.#waiting = this.#waiting.filter(({ isMet }) => !isMet());
  }

  async #answer(request: IncomingMessage): Promise<[status: number, body: object]> {
    const body = await text(request);
    const fault = this.#faults.shift();
    const refuse = (status: number, ...errors: string[]): [number, object] => {
      this.answers.push([status, ...errors]);
      return [status, { status: "invalid event", message: "Event object is invalid", errors }];
    };
    if (fault !== undefined) return refuse(fault);
    if (request.method !== "POST" || request.url !== "/v2/enqueue") return refuse(404);
    if (Buffer.byteLength(body) > maxBytes) return refuse(400, "The event is too large");
    const parsed = Event.safeParse(parseJson(body));
    if (!parsed.success) return refuse(400, ...parsed.error.issues.map(({ message }) => message));
    const { routing_key: key, event_action: action, dedup_key: dedupKey, payload } = parsed.data;
    if (key !== this.key) return refuse(400, "Invalid routing key");
    if (action === "trigger" && payload === undefined) return refuse(400, missing("payload"));
    if (action !== "trigger" && dedupKey === undefined) return refuse(400, missing("dedup_key"));
    const incident = dedupKey ?? String(this.incidents.length);
    this.#apply(incident, parsed.data);
    this.answers.push([202]);
    return [202, { status: "success", message: "Event processed", dedup_key: incident }];
  }

  /** Events belong to the open alert of their key. Without one, `trigger` opens it, and the others are dropped. */
  #apply(key: string, event: z.infer<typeof Event>): void {
    const open = this.incidents.find((incident) => incident.key === key && incident.state !== "resolved");
    const { event_action: action, payload } = event;
    if (open === undefined) {
      if (action !== "trigger") return;
      this.incidents.push({ key, summary: payload?.summary ?? "", events: [event], state: "triggered" });
      return;
    }
    (open.events as z.infer<typeof Event>[]).push(event);
    // A further trigger does not take back what somebody has acknowledged.
    if (action !== "trigger") open.state = action === "acknowledge" ? "acknowledged" : "resolved";
  }
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return "JSON parse error";
  }
}
