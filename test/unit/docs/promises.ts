/** How each promise of docs/reference/security.md begins, and the tests that fail without it. */
export const promises: Readonly<Record<string, readonly string[]>> = {
  "Everything is denied unless": [
    "unit/auth/authorize.test.ts a person without an account is never allowed anything",
    "unit/app/bot-api.test.ts lists, completes and suggests only commands that the caller can use",
  ],
  "An empty file allows nobody except": [
    "unit/auth/authorize.test.ts an empty configuration allows only the owner of the machine anything, at the console",
  ],
  "Approvals count people": [
    "unit/app/bot-api.test.ts does not count another account of the requester as a second person",
  ],
  "At the console, that is who logged in": [
    "unit/app/one-person.test.ts is who logged in to the machine, also as its owner",
  ],
  "Rights are checked at every click": ["unit/app/bot-api.test.ts checks the current roles at each click"],
  "Before the first change they are checked again": [
    "integration/engine/approval-requirements.test.ts an approval by a person who has lost the right since is not used, and requested again",
    "integration/engine/approval-requirements.test.ts a run whose requester has lost the right to ask for it ends, although somebody approved",
  ],
  "another user of the machine opens the console: its socket has mode 0600": [
    "unit/app/bot-api.test.ts accepts any user of the machine at the console, whose socket only the owner can open",
  ],
  "an agent is misled, or its token stolen: it only reads and proposes": [
    "integration/chat/mcp/every-command.test.ts without a person's click, no command of an agent with all rights changes anything or shows a secret",
    "integration/chat/mcp/access.test.ts the rate counts each message of a batch, and each agent apart",
  ],
  "an agent is misled, or its token stolen: the store has only": [
    "integration/chat/mcp/access.test.ts the token is shown at the console only, the store has its hash, and a new one replaces it",
  ],
  "a stolen or guessed sign-in link: 256 random bits behind the `#`, so in no request or log": [
    "integration/chat/web/access.test.ts signs in once by a link, as the person who requested it",
    "integration/chat/web/access.test.ts writes no tokens to its files, log and audit",
  ],
  "a stolen or guessed sign-in link: one use, within five minutes": [
    "integration/engine/sign-ins.test.ts a link signs in once, within five minutes",
  ],
  "a stolen or guessed sign-in link: wrong ones are limited": [
    "integration/chat/web/access.test.ts limits wrong links, and lets a good one in from the same address",
  ],
  "a stolen web session: the store has only its hash": [
    "integration/chat/web/access.test.ts writes no tokens to its files, log and audit",
  ],
  "a stolen web session: other ports of the host get the cookie": [
    "integration/chat/web/access.test.ts gives nothing for the cookie alone, which browsers also send to other ports, or for the page's key alone",
  ],
  "a stolen web session: it is `SameSite=Strict`, `HttpOnly`, and `Secure` over HTTPS": [
    "integration/chat/web/https.test.ts sets a host-only secure cookie behind a proxy with TLS",
  ],
  "a stolen web session: the session ends after an idle hour, or after twelve": [
    "integration/engine/sign-ins.test.ts a session ends after an idle hour, and after twelve hours in any case",
  ],
  "a person leaves: web sessions end with the entry in `nonet.yaml`": [
    "integration/chat/web/live.test.ts ends a session at once when the configuration no longer names the person",
  ],
  "a person leaves: they end with the chat account": [
    "integration/chat/web/https.test.ts sets a host-only secure cookie behind a proxy with TLS",
    "integration/chat/slack/access.test.ts notices within a minute that a person became a guest",
    "integration/chat/discord/dispatcher.test.ts knows who has left the server",
  ],
  "another website sends requests: `Host`, `Origin` and content type": [
    "integration/chat/web/access.test.ts rejects requests from other sites and for other host names",
  ],
  "a forged push to a site's repository: signed with a secret of that site": [
    "integration/hosting/sites/site-settings.test.ts without the secret of that site is refused, in the same words as for a site that does not exist",
  ],
  "a forged push to a site's repository: each signed push deploys once": [
    "integration/hosting/sites/site-settings.test.ts that was deployed once changes nothing when somebody repeats it, in whatever form",
  ],
  "a stolen deploy token: it only deploys": [
    "integration/hosting/sites/programs/repository-ref.test.ts lets CI deploy only commits of the branch, and none that lacks the live one",
  ],
  "a stolen deploy token: `/site rotate-token`": [
    "integration/hosting/sites/ci-deploys.test.ts needs the current token of that site, tells others nothing, and has refusals audited",
  ],
  "The output of a program is for": [
    "integration/chat/site-programs.test.ts from Slack, the words reach the node exactly, and only who asked gets the output",
  ],
  "It is stored unencrypted in the run's journal": [
    "integration/engine/retention.test.ts of old runs that only read, one line is kept",
  ],
  "It runs in a user namespace": [
    "integration/hosting/sites/programs/build-credentials.test.ts are variables of the build, and neither in its release nor on a command line",
  ],
  "a forged push to a site's repository: only the site's configured branch": [
    "integration/hosting/sites/site-settings.test.ts is understood as GitHub sends it in a form, and as GitLab proves itself",
  ],
  "text becomes markup in the web console: templates escape it": [
    "integration/chat/web/browser.test.ts renders typed text as text",
  ],
  "text becomes markup in the web console: Content-Security-Policy with Trusted Types": [
    "integration/chat/web/access.test.ts allows browsers to load only the console's own files",
  ],
  "forged or repeated requests from Slack: signature, age and a memory": [
    "integration/chat/slack/requests.test.ts rejects requests that Slack has not signed",
    "integration/chat/slack/http.test.ts accepts timestamps within five minutes, and each request once",
  ],
  "people of other workspaces and servers: their requests are ignored": [
    "integration/chat/slack/access.test.ts rejects requests from other workspaces and apps",
    "integration/chat/discord/dispatcher.test.ts accepts requests only from members of its own server",
  ],
  "people of other workspaces and servers: a channel that is shared with them": [
    "integration/chat/slack/access.test.ts shows nothing of a run in a channel that was shared with another organisation",
    "integration/chat/slack/access.test.ts allows no changes from channels shared with other organisations",
  ],
  "guessed one-time codes: after five wrong ones a person waits": [
    "integration/engine/approval-requirements.test.ts one-time codes: everybody who approves data loss needs one, and each is accepted once",
  ],
  "Commands are checked against typed options": [
    "unit/app/bot-api.test.ts explains the options of a command only to people who can use it",
  ],
  "Options may contain no invisible characters": [
    "unit/core/util/hidden-character.test.ts a reason with a character that nobody sees is refused, with its name and place: %j",
    "unit/core/command/hostile-options.test.ts an option takes a text as it was typed, or refuses it with a reason",
    "unit/config/hostile-text.test.ts no key of nonet.yaml takes a text that shows as another one",
  ],
  "Shell text exists only as the type `Script`": [
    "unit/core/cluster/shell.test.ts a real shell reads a quoted word as its exact value",
    "unit/core/cluster/shell.test.ts text is no script to the compiler",
  ],
  "Text from chat, files or APIs cannot become syntax": [
    "unit/core/cluster/shell.test.ts text is no script to the compiler",
  ],
  "SQL quotes text in one function": [
    "unit/cluster/database/ops/sql.test.ts text in SQL is read as it is, and never as syntax",
  ],
  "Text for a terminal loses its control characters": [
    "unit/render/terminal.test.ts shows control characters and direction marks of no field",
    "unit/cli/print-json.test.ts no control character or direction mark reaches the terminal, and none is lost",
  ],
  "In chats and pages it is never markup": [
    "integration/chat/slack/hostile.test.ts renders any card within Slack's limits, without markup or mentions",
    "integration/chat/discord/hostile.test.ts renders any card within Discord's limits, without markup or mentions",
    "integration/chat/web/browser.test.ts shows no field of a card as markup",
  ],
  "A `Secret` prints as dots": ["unit/core/util/secret.test.ts prints, logs and serializes a secret as dots"],
  "It reaches nodes on standard input": [
    "integration/ssh/connection.test.ts the command line is constant and standard input belongs to the script",
  ],
  "Known secrets are removed": [
    "integration/ssh/connection.test.ts known secrets do not show up in output",
    "integration/engine/engine.test.ts secrets in sentences, values and failures are scrubbed",
    "integration/telemetry/log.test.ts known secrets are hidden everywhere, whole or in part, in any escaping",
    "integration/store/state.test.ts secrets of a cluster are hidden from the first moment after a start",
  ],
  "A site's setting is masked only": ["unit/store/hide-settings.test.ts ordinary words stay"],
  "It is not masked if the configuration": [
    "integration/hosting/sites/masked-settings.test.ts plans and status show what the configuration shows, and what was typed",
  ],
  "A credential is masked there too": [
    "integration/hosting/sites/masked-settings.test.ts PHP settings and jobs are stored as they were typed, also with a secret, which no card shows",
  ],
  "Masking changes only what is shown": [
    "integration/engine/masking.test.ts a button shows its command masked, and runs it as it was",
  ],
  "The old `SITE_SECRET`, `APP_KEY` and settings are kept": [
    "integration/hosting/sites/site-keys.test.ts the keys and settings of a removed site come back with its copy, and not with its name",
  ],
  "A site that takes the name of a removed one": [
    "integration/store/secret-exchange.test.ts a site gets nothing that one of its name had, also when it was removed during an exchange",
    "integration/hosting/sites/site-commands.test.ts a site is removed with a copy that brings it back, and the next one of its name has other passwords",
  ],
  "Generated passwords, keys and certificates are encrypted": [
    "integration/store/state.test.ts secrets are generated once and are not in the files in plain text",
  ],
  "The key comes from `NONET_KEY`": [
    "integration/store/state.test.ts the key comes from the environment, a systemd credential, or a private file created at the first start",
  ],
  "So are the host keys": [
    "integration/store/clusters.test.ts only sealed host keys are trusted, whoever changes the inventory",
  ],
  "Each node gets its SSH host key at creation": [
    "unit/playbooks/create.test.ts gives a machine its SSH host key when it creates it",
    "integration/ssh/connection.test.ts a host with another key than the pinned one is refused and says what to do",
  ],
  "Root logs in with keys only": [
    "unit/cluster/machine/desired/base.test.ts wanted state of %s",
    "unit/cluster/firewall/desired/firewall.test.ts operators may write networks as they like; rules are spelled as the kernel does",
  ],
  "A new machine installs pending updates": [
    "integration/cluster/new-machines.test.ts %s updates and restarts %s before it is set up, and no other node",
  ],
  "cloud-init creates no default user": [
    "unit/cluster/machine/desired/base.test.ts the image's default user gets no key, and loses one that it has in a rotation",
  ],
  "When a `/firewall open` ends": [
    "integration/cluster/firewall/programs/openings.test.ts when the time of its opening is over",
    "integration/cluster/firewall/programs/openings.test.ts when its opening is closed",
  ],
  "Balancers pass requests on by TLS": [
    "integration/hosting/traffic/programs/balancer/nginx.test.ts no request goes to a server that is not one of the cluster's",
  ],
  "Balancers may do so only": [
    "unit/cluster/rollout.test.ts admin1 lets balancers power each other off only if they fence: %s",
  ],
  "Nodes of pairs fence each other": [
    "integration/cluster/pair/programs/fencing/service.test.ts a node can switch off its own peer, and no other machine",
    "integration/cluster/pair/programs/fencing/service.test.ts who is no node of a pair can switch nothing off, nor can another pair",
    "integration/cluster/programs/services.test.ts the fencing token is on admin1 alone",
  ],
  "Nodes filter their own traffic": [
    "unit/cluster/firewall/desired/firewall.test.ts an empty matrix lets nobody begin anything",
  ],
  "Linode's Cloud Firewall is not used": [
    "unit/playbooks/create.test.ts creates a machine without the account's default firewall",
    "unit/playbooks/create.test.ts removes the default firewall from a machine of an earlier attempt, and says so once",
  ],
  "A key that may log in as root": [
    "integration/monitor/root-keys.test.ts a key that somebody leaves in root's file is told as soon as it is read",
  ],
  "Only root reads Linode's metadata service": [
    "unit/cluster/firewall/desired/firewall.test.ts only root reads the metadata, over every address they have",
  ],
  "Files on the shared storage": [
    "integration/cluster/web/programs/web-content.test.ts nothing on the shared content gives rights on a web server, and a mount in use takes its options up",
  ],
  "Each site runs as a Linux user of its own in": [
    "integration/hosting/sites/programs/site-sandbox.test.ts visitors get nothing by a link that leads from one site to files of another",
    "integration/hosting/sites/programs/site-sandbox.test.ts PHP of each site, also of the single one, has processes of its own and answers nginx alone",
    "integration/hosting/sites/programs/site-sandbox.test.ts what runs for a site sees neither temporary files, memory and processes of others, nor their folders",
    "integration/failover/database/dropped.test.ts is one of several, one for each version: its account makes no others, and leaves room for those of others",
    "unit/features/hosting/sites/desired/hosted-sites.test.ts a hosted site cannot look into the folders of others",
    "integration/cluster/web/programs/php.test.ts each hosted site has PHP of its own, with its database's password",
  ],
  "Builds, jobs and commands of a site run in the same sandbox": [
    "unit/features/hosting/sites/desired/hosted-sites.test.ts what runs for a site has limits, and the site's own rights",
  ],
  "A build has neither the deploy key": [
    "integration/hosting/sites/programs/release-limits.test.ts is fetched by a user of its own, and built where neither its key nor data of the site are",
    "integration/hosting/sites/programs/site-releases.test.ts is built without a password, which its cached settings have all the same, also once it was exchanged",
  ],
  "SFTP users of a site": [
    "integration/hosting/sites/programs/sftp.test.ts people bring files of their site, and get nothing else; the log says which",
    "unit/cluster/firewall/desired/firewall.test.ts SFTP is closed where nobody may bring files, and open to their networks only",
  ],
  "What they change is logged": [
    "integration/hosting/sites/programs/sftp.test.ts people bring files of their site, and get nothing else; the log says which",
    "integration/hosting/sites/programs/sftp.test.ts a client reads through a balancer what a web server says, and is logged",
  ],
  "A person removed from `files`": [
    "unit/config/reload-config.test.ts says who still gets in by SFTP, and the command that ends it",
    "integration/hosting/sites/programs/sftp.test.ts the sessions of a key that %s end, and those of other keys go on",
  ],
  "New firewall rules are reverted": [
    "unit/cluster/firewall/ops/firewall.test.ts rules that nobody proves are taken back by the node, and were never saved",
  ],
  "sshd opens its new port": [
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
  "It creates file systems only on empty disks": [
    "unit/cluster/storage/ops/empty-disk.test.ts %s becomes a replicated one only if it is empty",
  ],
  "Every command (denied and failed ones too)": [
    "unit/app/request-audit.test.ts records each command with its options and the person",
    "unit/app/request-audit.test.ts records denials and failures with the reason, but no text that was not understood",
    "integration/engine/audit.test.ts all of a run is audited, and its card shows the head of the audit",
    "integration/engine/engine.test.ts cancelling aborts the current step, starts no other but what cleans up, and is recorded",
    "integration/engine/run-queues.test.ts locks do not change when the audit cannot be written",
  ],
  "Only the parsed command and its options are recorded": [
    "unit/app/request-audit.test.ts records denials and failures with the reason, but no text that was not understood",
  ],
  "So are refused pushes": [
    "unit/features/hosting/sites/background/refused-pushes.test.ts refused pushes become one record an hour for each site, with their number",
    "integration/hosting/sites/site-settings.test.ts that was refused is in the audit log, where strangers cannot make many records of it",
  ],
  "Each record holds the hash": [
    "integration/engine/audit.test.ts the store rejects changes and deletions of records",
    "integration/engine/audit.test.ts verification finds a record that was altered, deleted or moved",
  ],
  "Whoever owns the database can still": [
    "integration/engine/audit.test.ts verification finds deleted last records by their number, or by an earlier head",
  ],
  "To detect that, pass an earlier hash": [
    "integration/engine/outbox.test.ts failures and the daily audit head are sent once to each configured channel",
  ],
  "If `web.host` is not a loopback address": [
    "integration/chat/web/https.test.ts says at the start when it listens for other machines: %s",
  ],
  "A run's result needs the right": [
    "unit/app/result-rights.test.ts no command, button or view shows the details of a run to somebody without the right to its command",
  ],
  "Logs, mail and private links are on no card": [
    "unit/app/result-rights.test.ts no channel gets the result of a command that only operators may read",
  ],
  "Alerts, inspections, errors and Nonet's own log mask": [
    "integration/monitor/verdict-cards.test.ts a failure quotes no visitor, whichever program has printed it",
  ],
  "Queries and database errors have": [
    "unit/core/util/visitor-privacy.test.ts the database error %j is shown as %j, also by a second output",
  ],
  "Log lines and the output of a failed command": [
    "unit/core/util/visitor-privacy.test.ts the output %j is shown as %j",
  ],
  "Private addresses, such as those of the VLAN": ["unit/core/util/visitor-privacy.test.ts an operator still reads %j"],
  "The mails of a test copy": [
    "unit/app/result-rights.test.ts the details are for whoever may use the command with these options, also in private",
  ],
  "The nodes' logs have the originals": [
    "unit/cluster/web/desired/journal.test.ts a web server keeps its journal as long as the traffic logs, and takes that on without an outage",
  ],
};
