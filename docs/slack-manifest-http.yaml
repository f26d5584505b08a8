# Slack makes the app from this: api.slack.com/apps, Create New App, From a manifest. Written by npm run docs.
_metadata:
  major_version: 1
display_information:
  name: Nonet
  description: Builds and runs high-availability clusters on Linode
  background_color: "#1d2733"
features:
  app_home:
    home_tab_enabled: true
    messages_tab_enabled: true
    messages_tab_read_only_enabled: true
  bot_user:
    display_name: nonet
    always_online: true
  shortcuts:
    - name: Run a Nonet command
      type: message
      callback_id: nonet_command
      description: Run a command from a thread, where slash commands do not work
  slash_commands:
    - command: /access
      description: "Nonet: access list, access token"
      usage_hint: list | token AGENT
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /audit
      description: "Nonet: audit export, audit head, audit verify"
      usage_hint: export [since] | head | verify [hash]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /backup
      description: "Nonet: backup disable, backup enable, backup settle, backup sheet, backup status, backup test, backup undelete"
      usage_hint: disable [cluster] | enable [cluster] [region] [lock] | settle CLUSTER | sheet [cluster] [word] | status [cluster] | test [cluster] | undelete [cluster]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /cluster
      description: "Nonet: cluster build, cluster capacity, cluster delete-copies, cluster delete-retired, cluster destroy, cluster drill, cluster export, cluster export-retired, cluster grow, cluster list, cluster plan, cluster rekey, cluster report, cluster restore, cluster safeguards, cluster scale, cluster spread, cluster status, cluster upgrade"
      usage_hint: build [cluster] [sites] | capacity [cluster] [period…] | delete-copies CLUSTER | delete-retired CLUSTER | destroy CLUSTER | drill [cluster] [mode] [region] | export [cluster] | export-retired [cluster] | grow [cluster] [count] | list | plan [cluster] | rekey [cluster] [reason] | report [cluster] [period…] [timezone] | restore CLUSTER [region] [time…] | safeguards [cluster] | scale [cluster] ROLE COUNT [for DURATION] | spread [cluster] | status [cluster] | upgrade [cluster] [os]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /console
      description: "Nonet: console leave, console link"
      usage_hint: leave | link
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /db
      description: "Nonet: db kill, db sessions"
      usage_hint: kill [cluster] ID [node] | sessions [cluster] [node]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /failover
      description: "Nonet: failover db, failover lb, failover nfs, failover region"
      usage_hint: db [cluster] [to db1|db2] | lb [cluster] [to lb1|lb2] | nfs [cluster] [to nfs1|nfs2] | region CLUSTER [region]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /firewall
      description: "Nonet: firewall block, firewall close, firewall list, firewall open, firewall unblock"
      usage_hint: block [cluster] ADDRESS [for] REASON… | close [cluster] PORT ROLE | list [cluster] | open [cluster] PORT ROLE NETWORK [for] REASON… | unblock [cluster] ADDRESS
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /freeze
      description: Lock all clusters; new changes are queued until /unfreeze
      usage_hint: REASON…
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /inspect
      description: "Nonet: inspect all, inspect cpu, inspect disk, inspect drbd, inspect failover, inspect iptables, inspect logs, inspect nagios, inspect node, inspect pacemaker, inspect replication"
      usage_hint: all [cluster] | cpu [cluster] [node] | disk [cluster] [node] | drbd [cluster] | failover [cluster] ROLE [node] | iptables [cluster] [node] | logs [cluster] NODE [unit] | nagios [cluster] | node [cluster] NODE | pacemaker [cluster] | replication [cluster] [checksums]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /lock
      description: Lock a cluster; new changes are queued until /unlock
      usage_hint: "[cluster] REASON…"
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /mail
      description: "Nonet: mail delete, mail list, mail send, mail test"
      usage_hint: delete [cluster] SITE [state] [until…] | list [cluster] SITE | send [cluster] SITE [state] [until…] | test [cluster] TO [site]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /nights
      description: "Nonet: nights allow, nights skip, nights status, nights stop"
      usage_hint: allow [cluster] | skip [cluster] | status [cluster] | stop [cluster]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /node
      description: "Nonet: node confirm-dead, node drain, node reboot, node rejoin, node replace"
      usage_hint: confirm-dead CLUSTER NODE | drain [cluster] NODE [for] REASON… | reboot [cluster] NODE | rejoin [cluster] NODE | replace [cluster] NODE [reason]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /notices
      description: "Nonet: notices ack, notices list, notices mute, notices unmute"
      usage_hint: ack ID | list [cluster] | mute [cluster] FOR ABOUT REASON… | unmute [cluster] ABOUT
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /repair
      description: "Nonet: repair disk, repair firewall, repair standby, repair tables"
      usage_hint: disk [cluster] NODE | firewall [cluster] | standby [cluster] [table] | tables [cluster] [table]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /reviews
      description: "Nonet: reviews ack, reviews list"
      usage_hint: ack ID | list
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /runs
      description: "Nonet: runs cancel, runs details, runs list, runs resume, runs retry, runs show"
      usage_hint: cancel ID | details ID | list [cluster] [since…] | resume ID | retry ID | show ID
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /service
      description: Restart a service such as nginx, PHP or MariaDB, node by node, with a drain or failover if needed
      usage_hint: restart [cluster] SERVICE [node] [role]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /site
      description: "Nonet: site add, site change, site copy, site deploy, site export, site import, site link, site logs, site pause, site remove, site report, site restore, site resume, site rollback, site rotate-token, site run, site status, site throttle, site workers"
      usage_hint: add [cluster] SITE DOMAIN [app] [from] [commit] | change [cluster] SITE [domains] [check] [shared] [cron] [commands] [php] [proxies] [server] [cache] [app] [repository] [ref] [documentRoot] [build] [migrate] [workers] [files] [storageMb] [uploadMb] [mainDomain] [phpWorkers] [mailFrom] [mailHourly] | copy [cluster] SITE [mode] [copy] [ref] [commit] [only] | deploy [cluster] SITE [ref] [commit] [hostkey] [to] [only] | export [cluster] SITE | import [cluster] SITE FROM [mode] [pages] [database] [address] [server] [only] | link [cluster] SITE | logs [cluster] SITE [kind] [since…] | pause [cluster] SITE DURATION REASON… | remove CLUSTER SITE | report [cluster] SITE [period…] [timezone] | restore [cluster] SITE TIME… [mode] [table] [folder] [address] [only] | resume [cluster] SITE | rollback [cluster] SITE [release] | rotate-token [cluster] SITE | run [cluster] SITE [secret=VALUE] COMMAND… | status [cluster] [site] | throttle [cluster] SITE [duration] [client] | workers [cluster] SITE COUNT
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /totp
      description: "Nonet: totp enroll, totp forget"
      usage_hint: enroll | forget PERSON
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /unfreeze
      description: Unlock all clusters; queued changes start. Another person's freeze requires a reason
      usage_hint: "[reason…]"
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /unlock
      description: Unlock a cluster; queued changes start. Another person's lock requires a reason
      usage_hint: "[cluster] [reason…]"
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /watch
      description: "Show monitoring status: last checks, problems, next checks and mutes"
      usage_hint: status [cluster]
      url: https://nonet.example.com/slack/events
      should_escape: false
    - command: /nonet
      description: Every command of Nonet
      usage_hint: cluster build, or help
      url: https://nonet.example.com/slack/events
      should_escape: false
oauth_config:
  scopes:
    bot:
      - channels:history
      - channels:read
      - chat:write
      - commands
      - dnd:read
      - files:write
      - groups:history
      - groups:read
      - users:read
settings:
  event_subscriptions:
    request_url: https://nonet.example.com/slack/events
    bot_events:
      - app_home_opened
  interactivity:
    is_enabled: true
    request_url: https://nonet.example.com/slack/events
  org_deploy_enabled: false
  socket_mode_enabled: false
  token_rotation_enabled: false
