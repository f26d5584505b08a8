import { OpsError } from "#core/util/errors.ts";

/** PostgreSQL has no way to replace a row that its other triggers would miss, but one to empty a table. */
const replacesAudit = "before insert on audit when exists (select 1 from audit where seq = new.seq)";

/**
 * Each entry migrates the store from the format of its index to the next. Never change one that was released. Written for
 * SQLite; `toPostgres` translates them. Add one, if only `select 1;`, whenever the last release could not honour what is stored now.
 */
const migrations: readonly string[] = [
  `create table blueprints (cluster text not null, version integer not null, json text not null, at text not null,
     primary key (cluster, version)) strict;
   create table inventories (cluster text primary key, json text not null, at text not null) strict;
   create table secrets (cluster text not null, name text not null, sealed blob not null, at text not null,
     primary key (cluster, name)) strict;
   create table runs (id text primary key, playbook text not null, version integer not null, cluster text,
     input text not null, risk text not null, actor text not null, engine_id text, created_at text not null,
     outcome text, seconds real, changed integer, cancelled_by text) strict;
   create index runs_unfinished on runs (cluster) where outcome is null;
   create table cluster_locks (cluster text primary key, run_id text not null, at text not null) strict;
   create table events (run_id text not null, seq integer not null, at text not null, json text not null,
     primary key (run_id, seq)) strict;
   create table approvals (id text primary key, run_id text not null, json text not null,
     expires_at integer not null, verdict text, actor text, decided_at text) strict;`,
  `create table instances (id text primary key, started text not null, seen_at integer not null) strict;
   alter table runs add column instance text;
   alter table runs add column turn integer not null default 0;
   alter table runs add column last_seq integer not null default 0;
   update runs set last_seq = (select coalesce(max(seq), 0) from events where run_id = runs.id);
   insert into instances select 'the first version', min(created_at), 0 from runs where outcome is null
     having count(*) > 0;
   update runs set instance = 'the first version' where outcome is null;`,
  `drop table cluster_locks;
   create table lines (line text primary key, actor text, reason text, at text) strict;
   alter table runs add column line text;
   alter table runs add column place integer;
   alter table runs add column begun_at text;
   alter table runs add column resumes text;
   update runs set begun_at = created_at;
   update runs set line = coalesce(cluster, '') where risk <> 'read';
   create unique index runs_changing on runs (line) where outcome is null and begun_at is not null;
   create unique index runs_in_line on runs (line, place);`,
  `alter table runs add column parked integer not null default 0;
   alter table approvals add column heard integer not null default 0;
   alter table approvals add column fate text;
   update approvals set heard = 1 where verdict is not null;
   update approvals set fate = 'used' where verdict = 'approved';
   update approvals set verdict = 'expired' where verdict is null;
   create index approvals_unheard on approvals (run_id) where heard = 0;
   create table votes (approval_id text not null, actor text not null, typed integer not null, via text not null,
     at text not null, primary key (approval_id, actor)) strict;
   create table reviews (id text primary key, run_id text not null, actor text not null, reason text not null,
     at text not null, acknowledged_by text, acknowledged_at text) strict;
   create table code_uses (actor text primary key, step integer not null) strict;
   create table code_failures (approval_id text not null, actor text not null, count integer not null,
     primary key (approval_id, actor)) strict;`,
  `create table audit (seq integer primary key, at text not null, kind text not null, actor text, cluster text,
     json text not null, prev text not null, hash text not null) strict;
   create table audit_head (seq integer not null, hash text not null, announced text not null) strict;
   insert into audit_head values (0, '${"0".repeat(64)}', '');
   create trigger audit_no_update before update on audit begin select raise(abort, 'append-only'); end;
   create trigger audit_no_delete before delete on audit begin select raise(abort, 'append-only'); end;
   create trigger audit_head_no_delete before delete on audit_head begin select raise(abort, 'append-only'); end;`,
  `create table run_places (run_id text not null, place text not null, primary key (run_id, place)) strict;
   create table outbox (id text primary key, place text not null, run_id text, seq integer not null, kind text not null,
     text text, actor text, at integer not null, attempts integer not null default 0, next_at integer not null default 0,
     delivered_at integer, failed text, message_id text, posting integer, told_seq integer not null default 0,
     told_at integer, holder text, held_until integer not null default 0) strict;
   create index outbox_waiting on outbox (place) where delivered_at is null and failed is null;
   create index outbox_run on outbox (run_id);`,
  `create table plan_views (approval_id text not null, actor text not null, primary key (approval_id, actor)) strict;
   alter table outbox add column tone text;
   alter table outbox add column mentions text;
   alter table outbox add column urgent_seq integer not null default 0;`,
  // Undelivered messages of earlier formats become notices.
  `create table notices (id text primary key, key text not null, topic text not null, severity text not null,
     cluster text, title text not null, text text not null, facts text not null default '[]',
     actions text not null default '[]', listing text, actor text, run_id text, count integer not null default 1,
     first_at integer not null, last_at integer not null, said_at integer not null, said_count integer not null default 1,
     open integer not null default 1, acknowledged_by text, acknowledged_at integer, resolved_at integer,
     seq integer not null default 1) strict;
   create unique index notices_open on notices (key) where open = 1;
   create index notices_key on notices (key);
   create table held_notices (notice_id text not null, place text not null, hours text not null,
     primary key (notice_id, place)) strict;
   alter table outbox add column notice_id text;
   create index outbox_notice on outbox (notice_id);
   create index outbox_message on outbox (message_id);
   insert into notices (id, key, topic, severity, title, text, actor, first_at, last_at, said_at)
     select id, id, 'ended', 'info', text, '', actor, at, at, at from outbox
     where kind = 'notice' and delivered_at is null and failed is null;
   update outbox set notice_id = id, seq = 1 where kind = 'notice' and delivered_at is null and failed is null;`,
  `create table sights (cluster text not null, kind text not null, at text not null, json text not null,
     primary key (cluster, kind)) strict;`,
  `create table web_links (hash text primary key, actor text not null, via text not null, id text not null,
     expires_at integer not null) strict;
   create table web_sessions (hash text primary key, actor text not null, via text not null, id text not null,
     began_at integer not null, seen_at integer not null) strict;
   create index web_sessions_actor on web_sessions (actor);`,
  `alter table notices add column offers text not null default '[]';
   create table watches (cluster text primary key, holder text not null, memory text, round text) strict;
   create table mutes (cluster text not null, about text not null, until integer not null, actor text not null,
     reason text not null, at integer not null, primary key (cluster, about)) strict;
   create table series (id integer primary key, cluster text not null, node text not null, metric text not null) strict;
   create index series_of on series (cluster, metric);
   create table points (series integer not null, span integer not null, at integer not null, low real not null,
     high real not null, total real not null, count integer not null, primary key (series, span, at)) strict, without rowid;
   create index points_old on points (span, at);
   create table words (cluster text not null, metric text not null, node text not null, at integer not null,
     text text not null, primary key (cluster, metric, node, at)) strict, without rowid;`,
  // The number of web servers in the configuration when it was read last.
  `create table configured (cluster text primary key, web integer not null) strict;`,
  // New names in the state of monitoring.
  `alter table sights rename to snapshots;
   update watches set
     memory = replace(replace(replace(replace(memory, '"concerns":', '"alerts":'), '"concern":', '"alert":'),
       '"looks":', '"confirmations":'), '"beats":', '"schedules":'),
     round = replace(round, '"beats":', '"schedules":');`,
  // The cluster of five commands was called “name” in their input, whose keys are sorted in this table.
  `update runs set input = replace(input, '{"name":', '{"cluster":')
     where playbook in ('build', 'destroy', 'plan', 'status');
   update runs set input = '{"cluster":"' || cluster || '",' || replace(substr(input, 2), '"name":"' || cluster || '",', '')
     where playbook = 'scale' and input like '%"name":%';
   update events set json = replace(json, '"input":{"name":', '"input":{"cluster":')
     where json like '{"kind":"run.queued"%'
       and run_id in (select id from runs where playbook in ('build', 'destroy', 'plan', 'scale', 'status'));`,
  // The time of a query must not grow with the number of finished runs. “summary” replaces the events of old checks.
  `alter table runs add column summary text;
   create index runs_by_time on runs (created_at, place) where outcome is not null;
   create index runs_of_cluster on runs (cluster, created_at, place) where outcome is not null;
   create index runs_of_playbook on runs (playbook, created_at) where outcome = 'done';
   create index runs_turn on runs (turn);
   create index runs_to_summarize on runs (created_at) where risk = 'read' and outcome is not null and summary is null;
   create table store_sizes (day text primary key, bytes integer not null) strict;`,
  // Wrong one-time codes count for a person, not for an approval. SQLite would replace a record without deleting it.
  `drop table code_failures;
   alter table code_uses add column failures integer not null default 0;
   alter table code_uses add column blocked_until integer not null default 0;
   create trigger audit_no_replace ${replacesAudit} begin select raise(abort, 'append-only'); end;`,
  // The blueprint in the configuration when it was read last; before, only its number of web servers was kept.
  `alter table configured add column json text;`,
  // What the admin node has measured of each site.
  `create table availability_spans (cluster text not null, id text not null, site text not null,
     began_at integer not null, ended_at integer not null, state text not null, detail text not null,
     interval_ms integer not null, primary key (cluster, id)) strict, without rowid;
   create index availability_by_end on availability_spans (cluster, ended_at);`,
  // When a run that was approved for later is to start.
  `alter table runs add column starts_at integer;`,
  // Which release a run was requested from, and whether a later one has found its booked plan outdated. This format also keeps out the
  // program of format 19 that would never end a sale.
  `alter table runs add column requested_from text;
   alter table runs add column outdated integer not null default 0;
   create index runs_outdated on runs (cluster) where outdated = 1;`,
  // Machines of a cluster beside those of its inventory. An older program would not know their labels, and create them again.
  `create table generations (cluster text not null, number integer not null, json text not null,
     primary key (cluster, number)) strict;`,
  // Agents. An older program would execute their proposals without an approval where the plan is empty.
  `create table agent_tokens (agent text primary key, person text not null, hash text not null unique) strict;
   alter table runs add column agent text;
   create index runs_of_agent on runs (agent, created_at) where agent is not null;`,
  // Runs for different sites overlap; one without a scope has its whole cluster. Release 0.4.0 cannot read today's blueprints either.
  // “plans” has the changes of plans, which steps and events name by their digest. One with a “last_reader” expires with that run.
  // The tables “usage_…” have the requests, bytes and storage of each site. The web console filters the audit log by its indexes.
  // “rich_text” has the JSON of “text” where that has typed times, commands or names.
  `alter table runs add column scope text;
   alter table runs add column holds_configuration integer not null default 0;
   alter table runs add column room text;
   alter table notices add column rich_text text;
   alter table outbox add column rich_text text;
   drop index runs_changing;
   create unique index runs_changing on runs (line, coalesce(scope, '')) where outcome is null and begun_at is not null;
   create unique index runs_configuring on runs (line) where outcome is null and holds_configuration = 1;
   create table plans (digest text primary key, json text not null, last_reader text) strict;
   create table usage_traffic (cluster text not null, site text not null, day integer not null, counter text not null,
     total integer not null, requests text not null, bytes text not null,
     primary key (cluster, site, day, counter)) strict, without rowid;
   create table usage_spans (cluster text not null, counter text not null, began_at integer not null, ended_at integer not null,
     node text not null, is_active integer not null, primary key (cluster, counter, began_at)) strict, without rowid;
   create table usage_storage (cluster text not null, site text not null, day integer not null, at integer not null,
     file_bytes integer, database_bytes integer, peak_bytes integer, peak_at integer,
     primary key (cluster, site, day)) strict, without rowid;
   create index audit_by_actor on audit (actor, seq);
   create index audit_by_cluster on audit (cluster, seq);
   create index audit_by_kind on audit (kind, seq);
   create index audit_by_time on audit (at);`,
];

/** Translates a migration for PostgreSQL, whose `integer` and `real` are smaller than SQLite's. */
export function toPostgres(migration: string): string {
  const replacements = {
    " strict": "",
    [replacesAudit]: "before truncate on audit",
    ", without rowid": "",
    blob: "bytea",
    integer: "bigint",
    real: "double precision",
    "begin select raise(abort, 'append-only'); end": "execute function append_only()",
  };
  return Object.entries(replacements).reduce(
    (text, [sqlite, postgres]) => text.replaceAll(sqlite, postgres),
    migration,
  );
}

/**
 * The migrations that a store of this format needs, with the format each leads to.
 * @throws OpsError `store_too_new` when a newer version of Nonet wrote the store.
 */
export function pendingMigrations(
  name: string,
  format: number,
): readonly (readonly [migration: string, version: number])[] {
  if (format > migrations.length) {
    throw new OpsError({
      code: "store_too_new",
      message: `The store ${name} was written by a newer version of Nonet (store format ${format}, this version supports ${migrations.length}).`,
      state: "Nothing was changed.",
      hint: "Start the newer version, or restore a backup of the older store.",
    });
  }
  return migrations.map((migration, index) => [migration, index + 1] as const).slice(format);
}
