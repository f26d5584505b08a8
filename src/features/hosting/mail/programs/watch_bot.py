"""Written by Nonet. Mails what Nagios finds wrong while the bot is silent: watch_bot.py CLUSTER STAMP SECONDS SENDER RECIPIENT...

The bot touches STAMP whenever it checks the cluster. One mail says that it has stopped, further ones follow when other things are wrong, five
minutes apart at least, and the last one says that it is back.
"""
import json
import os
import re
import subprocess
import sys
import time

STATUS = "/var/lib/nagios4/status.dat"
WATCHED = "/var/lib/nonet-bot-watches"
TOLD = "/var/lib/nonet-bot-silent.json"


def find_problems():
    """Returns what Nagios says of each problem, by what it is about. Of a node that is down, its services say nothing more."""
    if not os.path.exists(STATUS) or time.time() - os.path.getmtime(STATUS) > 120:
        return {"Nagios does not run": "so nothing is known of the nodes"}
    with open(STATUS, encoding="utf-8", errors="replace") as file:
        blocks = re.findall(r"^(?:host|service)status \{\n(.*?)^\s*\}", file.read(), re.M | re.S)
    checks = [dict(re.findall(r"^\s*(\w+)=(.*)$", block, re.M)) for block in blocks]
    bad = [one for one in checks if (one["current_state"], one["state_type"], one["scheduled_downtime_depth"]) in (("1", "1", "0"), ("2", "1", "0"))]
    down = {one["host_name"] for one in bad if "service_description" not in one}
    problems = {f"{host} is down": "it does not answer a ping" for host in sorted(down)}
    problems.update({f"{one['host_name']}: {one['service_description']}": one["plugin_output"] for one in bad if one["host_name"] not in down})
    return problems


def send(sender, recipients, subject, lines):
    head = [f"From: {sender}", f"To: {', '.join(recipients)}", f"Subject: {subject[:200]}", "Content-Type: text/plain; charset=utf-8"]
    message = "\n".join([*head, "", *lines, ""]).encode()
    # One mail each, because nullmailer sends to nobody if the relay refuses one recipient.
    for recipient in recipients:
        subprocess.run(["/usr/sbin/sendmail", "-f", sender, recipient], input=message, check=True)


def main(cluster, stamp, seconds, sender, *recipients):
    # After a restart of this node, the bot has as long to come again.
    if not os.path.exists(stamp):
        open(stamp, "w", encoding="utf-8").close()
        os.chmod(stamp, 0o600)
    # The bot begins to check a cluster when its first build has ended.
    if not os.path.exists(WATCHED):
        if os.path.getsize(stamp) == 0:
            return
        open(WATCHED, "w", encoding="utf-8").close()
    last = os.path.getmtime(stamp)
    is_told = os.path.exists(TOLD)
    if time.time() - last < int(seconds):
        if is_told and os.path.getsize(stamp) > 0:
            send(sender, recipients, f"{cluster}: Nonet is back", [f"Nonet monitors {cluster} again, and reports its problems in chat."])
            os.remove(TOLD)
        return
    problems = find_problems()
    if is_told:
        with open(TOLD, encoding="utf-8") as file:
            if file.read() == json.dumps(sorted(problems)) or time.time() - os.path.getmtime(TOLD) < int(seconds):
                return
    since = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(last))
    lines = [f"Nonet has not checked {cluster} since {since}, so nothing is reported in chat.", "Start it again, or look at its network.", ""]
    lines += [f"- {what}: {said[:200]}" for what, said in problems.items()] or ["Nagios finds nothing wrong with the cluster."]
    send(sender, recipients, f"{cluster}: {'; '.join(['Nonet is silent', *list(problems)[:3]])}", lines)
    with open(TOLD, "w", encoding="utf-8") as file:
        json.dump(sorted(problems), file)


main(*sys.argv[1:])
