/** How each promise of docs/reference/security.md begins, and the tests that fail without it. */
export const promises: Readonly<Record<string, readonly string[]>> = {
  "Nonet denies everything that": [
    "unit/auth/authorize.test.ts a person without an account is never allowed anything",
    "unit/app/bot-api.test.ts lists, completes and suggests only commands that the caller can use",
  ],
  "With an empty file, only the user": [
    "unit/auth/authorize.test.ts an empty configuration allows only the owner of the machine anything, at the console",
  ],
  "Approvals are counted per person": [
    "unit/app/bot-api.test.ts does not count another account of the requester as a second person",
  ],
  "At the console, the person is whoever logged in": [
    "unit/app/one-person.test.ts is who logged in to the machine, also as its owner",
  ],
  "Nonet checks your rights each time": ["unit/app/bot-api.test.ts checks the current roles at each click"],
  "Before a run makes its first change": [
    "integration/engine/approval-requirements.test.ts an approval by a person who has lost the right since is not used, and requested again",
    "integration/engine/approval-requirements.test.ts a run whose requester has lost the right to ask for it ends, although somebody approved",
  ],
  "Another user of the bot's machine opens the console: The console's socket has mode 0600": [
    "unit/app/bot-api.test.ts accepts any user of the machine at the console, whose socket only the owner can open",
  ],
  "An AI agent is misled, or its token is stolen: An agent can only read and propose": [
    "integration/chat/mcp/every-command.test.ts without a person's click, no command of an agent with all rights changes anything or shows a secret",
    "integration/chat/mcp/access.test.ts the rate counts each message of a batch, and each agent apart",
  ],
  "An AI agent is misled, or its token is stolen: the bot's database holds only a hash": [
    "integration/chat/mcp/access.test.ts the token is shown at the console only, the store has its hash, and a new one replaces it",
  ],
  "A sign-in link is stolen or guessed: The link's 256 random bits": [
    "integration/chat/web/access.test.ts signs in once by a link, as the person who requested it",
    "integration/chat/web/access.test.ts writes no tokens to its files, log and audit",
  ],
  "A sign-in link is stolen or guessed: a link works once, within five minutes": [
    "integration/engine/sign-ins.test.ts a link signs in once, within five minutes",
  ],
  "A sign-in link is stolen or guessed: attempts with wrong links": [
    "integration/chat/web/access.test.ts limits wrong links, and lets a good one in from the same address",
  ],
  "A web session is stolen: The bot's database holds only a hash": [
    "integration/chat/web/access.test.ts writes no tokens to its files, log and audit",
  ],
  "A web session is stolen: the cookie is only half": [
    "integration/chat/web/access.test.ts gives nothing for the cookie alone, which browsers also send to other ports, or for the page's key alone",
  ],
  "A web session is stolen: the cookie is `SameSite=Strict`, `HttpOnly`, and `Secure` over HTTPS": [
    "integration/chat/web/https.test.ts sets a host-only secure cookie behind a proxy with TLS",
  ],
  "A web session is stolen: a session ends after one idle hour, or after twelve": [
    "integration/engine/sign-ins.test.ts a session ends after an idle hour, and after twelve hours in any case",
  ],
  "A person leaves the team: Their web sessions end when you remove them": [
    "integration/chat/web/live.test.ts ends a session at once when the configuration no longer names the person",
  ],
  "A person leaves the team: the sessions also end when they lose their chat account": [
    "integration/chat/web/https.test.ts sets a host-only secure cookie behind a proxy with TLS",
    "integration/chat/slack/access.test.ts notices within a minute that a person became a guest",
    "integration/chat/discord/dispatcher.test.ts knows who has left the server",
  ],
  "Another website sends requests to the web console: `Host`, `Origin` and the content type": [
    "integration/chat/web/access.test.ts rejects requests from other sites and for other host names",
  ],
  "A push webhook is forged: The webhook must be signed": [
    "integration/hosting/sites/site-settings.test.ts without the secret of that site is refused, in the same words as for a site that does not exist",
  ],
  "A push webhook is forged: each signed push deploys only once": [
    "integration/hosting/sites/site-settings.test.ts that was deployed once changes nothing when somebody repeats it, in whatever form",
  ],
  "A deploy token is stolen: The token can only deploy": [
    "integration/hosting/sites/programs/repository-ref.test.ts lets CI deploy only commits of the branch, and none that lacks the live one",
  ],
  "A deploy token is stolen: `/site rotate-token`": [
    "integration/hosting/sites/ci-deploys.test.ts needs the current token of that site, tells others nothing, and has refusals audited",
  ],
  "Only the person who started a program": [
    "integration/chat/site-programs.test.ts from Slack, the words reach the node exactly, and only who asked gets the output",
  ],
  "Like other results, that output is stored unencrypted": [
    "integration/engine/retention.test.ts of old runs that only read, one line is kept",
  ],
  "Each build runs in its own user namespace": [
    "integration/hosting/sites/programs/build-credentials.test.ts are variables of the build, and neither in its release nor on a command line",
  ],
  "A push webhook is forged: only the site's configured branch": [
    "integration/hosting/sites/site-settings.test.ts is understood as GitHub sends it in a form, and as GitLab proves itself",
  ],
  "Text injects markup into the web console: Templates escape": [
    "integration/chat/web/browser.test.ts renders typed text as text",
  ],
  "Text injects markup into the web console: a Content-Security-Policy with Trusted Types": [
    "integration/chat/web/access.test.ts allows browsers to load only the console's own files",
  ],
  "A request from Slack is forged or replayed: Nonet checks the request's signature and age": [
    "integration/chat/slack/requests.test.ts rejects requests that Slack has not signed",
    "integration/chat/slack/http.test.ts accepts timestamps within five minutes, and each request once",
  ],
  "People from another Slack workspace or Discord server use the bot: Nonet ignores their requests": [
    "integration/chat/slack/access.test.ts rejects requests from other workspaces and apps",
    "integration/chat/discord/dispatcher.test.ts accepts requests only from members of its own server",
  ],
  "People from another Slack workspace or Discord server use the bot: a channel that is shared with these people": [
    "integration/chat/slack/access.test.ts shows nothing of a run in a channel that was shared with another organisation",
    "integration/chat/slack/access.test.ts allows no changes from channels shared with other organisations",
  ],
  "Somebody guesses one-time codes: After five wrong codes": [
    "integration/engine/approval-requirements.test.ts one-time codes: everybody who approves data loss needs one, and each is accepted once",
  ],
  "Nonet validates each command": [
    "unit/app/bot-api.test.ts explains the options of a command only to people who can use it",
  ],
  "Options and `nonet.yaml` must not contain invisible": [
    "unit/core/util/hidden-character.test.ts a reason with a character that nobody sees is refused, with its name and place: %j",
    "unit/core/command/hostile-options.test.ts an option takes a text as it was typed, or refuses it with a reason",
    "unit/config/hostile-text.test.ts no key of nonet.yaml takes a text that shows as another one",
  ],
  "Nonet builds shell commands only with the `sh` template tag": [
    "unit/core/cluster/shell.test.ts a real shell reads a quoted word as its exact value",
    "unit/core/cluster/shell.test.ts text is no script to the compiler",
  ],
  "Text from chat, files or APIs therefore cannot become shell syntax": [
    "unit/core/cluster/shell.test.ts text is no script to the compiler",
  ],
  "A single function quotes all text for SQL": [
    "unit/cluster/database/ops/sql.test.ts text in SQL is read as it is, and never as syntax",
  ],
  "Nonet strips control characters": [
    "unit/render/terminal.test.ts shows control characters and direction marks of no field",
    "unit/cli/print-json.test.ts no control character or direction mark reaches the terminal, and none is lost",
  ],
  "In chat and on web pages, such text is never": [
    "integration/chat/slack/hostile.test.ts renders any card within Slack's limits, without markup or mentions",
    "integration/chat/discord/hostile.test.ts renders any card within Discord's limits, without markup or mentions",
    "integration/chat/web/browser.test.ts shows no field of a card as markup",
  ],
  "A value of the type `Secret` prints as dots": [
    "unit/core/util/secret.test.ts prints, logs and serializes a secret as dots",
  ],
  "Secrets are sent to nodes on standard input": [
    "integration/ssh/connection.test.ts the command line is constant and standard input belongs to the script",
  ],
  "Nonet masks the secrets that it knows in captured output": [
    "integration/ssh/connection.test.ts known secrets do not show up in output",
    "integration/engine/engine.test.ts secrets in sentences, values and failures are scrubbed",
    "integration/telemetry/log.test.ts known secrets are hidden everywhere, whole or in part, in any escaping",
    "integration/store/state.test.ts secrets of a cluster are hidden from the first moment after a start",
  ],
  "The value of a site's setting is masked only": ["unit/store/hide-settings.test.ts ordinary words stay"],
  "An ordinary value is not masked": [
    "integration/hosting/sites/masked-settings.test.ts plans and status show what the configuration shows, and what was typed",
  ],
  "A credential stays masked": [
    "integration/hosting/sites/masked-settings.test.ts PHP settings and jobs are stored as they were typed, also with a secret, which no card shows",
  ],
  "Masking affects only what is displayed": [
    "integration/engine/masking.test.ts a button shows its command masked, and runs it as it was",
  ],
  "The removed site's `SITE_SECRET`, `APP_KEY` and settings are kept": [
    "integration/hosting/sites/site-keys.test.ts the keys and settings of a removed site come back with its copy, and not with its name",
  ],
  "A new site that reuses the name": [
    "integration/store/secret-exchange.test.ts a site gets nothing that one of its name had, also when it was removed during an exchange",
    "integration/hosting/sites/site-commands.test.ts a site is removed with a copy that brings it back, and the next one of its name has other passwords",
  ],
  "Generated passwords, keys and certificates are encrypted": [
    "integration/store/state.test.ts secrets are generated once and are not in the files in plain text",
  ],
  "The encryption key comes from `NONET_KEY`": [
    "integration/store/state.test.ts the key comes from the environment, a systemd credential, or a private file created at the first start",
  ],
  "The nodes' SSH host keys are encrypted too": [
    "integration/store/clusters.test.ts only sealed host keys are trusted, whoever changes the inventory",
  ],
  "Each node gets its SSH host key when it is created": [
    "unit/playbooks/create.test.ts gives a machine its SSH host key when it creates it",
    "integration/ssh/connection.test.ts a host with another key than the pinned one is refused and says what to do",
  ],
  "Root can log in only with an SSH key": [
    "unit/cluster/machine/desired/base.test.ts wanted state of %s",
    "unit/cluster/firewall/desired/firewall.test.ts operators may write networks as they like; rules are spelled as the kernel does",
  ],
  "A new machine installs pending updates": [
    "integration/cluster/new-machines.test.ts %s updates and restarts %s before it is set up, and no other node",
  ],
  "cloud-init creates no default user": [
    "unit/cluster/machine/desired/base.test.ts the image's default user gets no key, and loses one that it has in a rotation",
  ],
  "When a port opened with `/firewall open` expires": [
    "integration/cluster/firewall/programs/openings.test.ts when the time of its opening is over",
    "integration/cluster/firewall/programs/openings.test.ts when its opening is closed",
  ],
  "Load balancers forward requests over TLS": [
    "integration/hosting/traffic/programs/balancer/nginx.test.ts no request goes to a server that is not one of the cluster's",
  ],
  "Load balancers can fence each other only": [
    "unit/cluster/rollout.test.ts admin1 lets balancers power each other off only if they fence: %s",
  ],
  "A node can fence only its own peer": [
    "integration/cluster/pair/programs/fencing/service.test.ts a node can switch off its own peer, and no other machine",
    "integration/cluster/pair/programs/fencing/service.test.ts who is no node of a pair can switch nothing off, nor can another pair",
    "integration/cluster/programs/services.test.ts the fencing token is on admin1 alone",
  ],
  "Each node runs its own firewall": [
    "unit/cluster/firewall/desired/firewall.test.ts an empty matrix lets nobody begin anything",
  ],
  "Linode's Cloud Firewall is not used": [
    "unit/playbooks/create.test.ts creates a machine without the account's default firewall",
    "unit/playbooks/create.test.ts removes the default firewall from a machine of an earlier attempt, and says so once",
  ],
  "If root accepts an SSH key": [
    "integration/monitor/root-keys.test.ts a key that somebody leaves in root's file is told as soon as it is read",
  ],
  "Only root can read Linode's metadata service": [
    "unit/cluster/firewall/desired/firewall.test.ts only root reads the metadata, over every address they have",
  ],
  "Web servers mount the shared storage with `nosuid`": [
    "integration/cluster/web/programs/web-content.test.ts nothing on the shared content gives rights on a web server, and a mount in use takes its options up",
  ],
  "Each site runs as its own Linux user": [
    "integration/hosting/sites/programs/site-sandbox.test.ts visitors get nothing by a link that leads from one site to files of another",
    "integration/hosting/sites/programs/site-sandbox.test.ts PHP of each site, also of the single one, has processes of its own and answers nginx alone",
    "integration/hosting/sites/programs/site-sandbox.test.ts what runs for a site sees neither temporary files, memory and processes of others, nor their folders",
    "unit/features/hosting/sites/desired/hosted-sites.test.ts a hosted site cannot look into the folders of others",
    "integration/cluster/web/programs/php.test.ts each hosted site has PHP of its own, with its database's password",
  ],
  "A site cannot use more than its share": [
    "integration/failover/database/dropped.test.ts is one of several, one for each version: its account makes no others, and leaves room for those of others",
    "unit/features/hosting/sites/desired/hosted-sites.test.ts what runs for a site has limits, and the site's own rights",
  ],
  "A site's code builds, jobs and commands run in the site's sandbox": [
    "unit/features/hosting/sites/desired/hosted-sites.test.ts what runs for a site has limits, and the site's own rights",
  ],
  "A build has access to neither the deploy key": [
    "integration/hosting/sites/programs/release-limits.test.ts is fetched by a user of its own, and built where neither its key nor data of the site are",
    "integration/hosting/sites/programs/site-releases.test.ts is built without a password, which its cached settings have all the same, also once it was exchanged",
  ],
  "A site's SFTP users get no shell": [
    "integration/hosting/sites/programs/sftp.test.ts people bring files of their site, and get nothing else; the log says which",
    "unit/cluster/firewall/desired/firewall.test.ts SFTP is closed where nobody may bring files, and open to their networks only",
  ],
  "Their changes are logged": [
    "integration/hosting/sites/programs/sftp.test.ts people bring files of their site, and get nothing else; the log says which",
    "integration/hosting/sites/programs/sftp.test.ts a client reads through a balancer what a web server says, and is logged",
  ],
  "A person whom you remove from the `files` list": [
    "unit/config/reload-config.test.ts says who still gets in by SFTP, and the command that ends it",
    "integration/hosting/sites/programs/sftp.test.ts the sessions of a key that %s end, and those of other keys go on",
  ],
  "After a firewall change, a timer": [
    "unit/cluster/firewall/ops/firewall.test.ts rules that nobody proves are taken back by the node, and were never saved",
  ],
  "When the SSH port changes": [
    "integration/ssh/files.test.ts a new port that does not work leaves what follows undone and the old way in",
  ],
  "A node rejects changes": [
    "integration/ssh/fencing-token.test.ts a run that is taken over between two round trips of an apply stops there",
    "integration/ssh/fencing-token.test.ts a bot with another store is refused and told whose the node is and how to go on",
  ],
  "Nonet deletes only machines": [
    "unit/cloud/nodes.test.ts are deleted only with the cluster's tag, and are then gone",
    "integration/main/simulated.test.ts destroys a cluster only after its name was typed, and leaves only what others created",
  ],
  "Nonet creates file systems only on empty disks": [
    "unit/cluster/storage/ops/empty-disk.test.ts %s becomes a replicated one only if it is empty",
  ],
  "The audit log records every command": [
    "unit/app/request-audit.test.ts records each command with its options and the person",
    "unit/app/request-audit.test.ts records denials and failures with the reason, but no text that was not understood",
    "integration/engine/audit.test.ts all of a run is audited, and its card shows the head of the audit",
    "integration/engine/engine.test.ts cancelling aborts the current step, starts no other but what cleans up, and is recorded",
    "integration/engine/run-queues.test.ts locks do not change when the audit cannot be written",
  ],
  "Only the parsed command and its options are recorded": [
    "unit/app/request-audit.test.ts records denials and failures with the reason, but no text that was not understood",
  ],
  "Refused pushes and refused deploys": [
    "unit/features/hosting/sites/background/refused-pushes.test.ts refused pushes become one record an hour for each site, with their number",
    "integration/hosting/sites/site-settings.test.ts that was refused is in the audit log, where strangers cannot make many records of it",
  ],
  "Each record contains the hash": [
    "integration/engine/audit.test.ts verification finds a record that was altered, deleted or moved",
  ],
  "Database triggers also refuse changes": [
    "integration/engine/audit.test.ts the store rejects changes and deletions of records",
  ],
  "The owner of the bot's database can still": [
    "integration/engine/audit.test.ts verification finds deleted last records by their number, or by an earlier head",
  ],
  "To detect that, pass an earlier hash": [
    "integration/engine/audit.test.ts verification finds deleted last records by their number, or by an earlier head",
  ],
  "Every run's card ends with such a hash": [
    "integration/engine/audit.test.ts all of a run is audited, and its card shows the head of the audit",
    "integration/engine/outbox.test.ts failures and the daily audit head are sent once to each configured channel",
  ],
  "If `web.host` is not a loopback address": [
    "integration/chat/web/https.test.ts says at the start when it listens for other machines: %s",
  ],
  "To see a run's result, you need the right": [
    "unit/app/result-rights.test.ts no command, button or view shows the details of a run to somebody without the right to its command",
  ],
  "Cards in a channel never show logs": [
    "unit/app/result-rights.test.ts no channel gets the result of a command that only operators may read",
  ],
  "Nonet masks visitors' data in alerts": [
    "integration/monitor/verdict-cards.test.ts a failure quotes no visitor, whichever program has printed it",
  ],
  "In queries and database errors": [
    "unit/core/util/visitor-privacy.test.ts the database error %j is shown as %j, also by a second output",
  ],
  "In log lines and the output of failed commands": [
    "unit/core/util/visitor-privacy.test.ts the output %j is shown as %j",
  ],
  "Private IP addresses, such as those on the VLAN": [
    "unit/core/util/visitor-privacy.test.ts an operator still reads %j",
  ],
  "Addresses are not masked in the mail of": [
    "unit/app/result-rights.test.ts the details are for whoever may use the command with these options, also in private",
  ],
  "The logs on the nodes are not masked": [
    "unit/cluster/web/desired/journal.test.ts a web server keeps its journal as long as the traffic logs, and takes that on without an outage",
  ],
};
