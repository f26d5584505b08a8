"""What a repository has of databases: copies, and the logs that lead from them to any second."""

from binary_log import is_within, read_position


class Copy:
    """A copy that ended well, with the ones on which it builds."""

    def __init__(self, record, parts):
        facts = record["facts"]
        self.record, self.parts = record["id"], parts
        # Nothing in it is later than `at`, and all from before `until` is in it.
        self.at, self.until = int(facts["at"]), int(facts["until"])
        self.position = read_position(facts["position"])
        self.bytes = sum(int(part["facts"]["bytes"]) for part in parts)


class Log:
    """Files of the log of one server: everything between two positions, and all that was written before `until`."""

    def __init__(self, snapshot):
        facts = snapshot["facts"]
        self.id, self.server = snapshot["id"], facts["server"]
        self.until, self.bytes = int(facts["until"]), int(facts["bytes"])
        self.first, self.last = read_position(facts["from"]), read_position(facts["to"])
        self.end = facts["end"]


class StoredDatabases:
    def __init__(self, snapshots):
        ids = {snapshot["id"] for snapshot in snapshots}
        records = {
            snapshot["facts"]["of"]: snapshot
            for snapshot in snapshots
            if "record" in snapshot["tags"] and snapshot["facts"].get("job") == "copies"
        }
        chains = ([record, *follow_bases(records, record)] for record in records.values())
        self.copies = sorted(
            (Copy(chain[0], chain[::-1]) for chain in chains if is_whole(chain, ids)), key=lambda copy: copy.at
        )
        self.logs = [Log(snapshot) for snapshot in snapshots if snapshot["facts"].get("job") == "logs"]

    def find_logs(self, copy, is_enough=lambda log: False):
        """
        The logs that lead from a copy as far as they go, or to the first that is enough. Mostly that is one. Where a
        server was made anew, it takes two, each of which goes on where the last one ended, as replication does.
        """
        # A log up to the second in which the copy ended may have what the copy has not.
        found, position, until = [], dict(copy.position), copy.at - 1
        while not (found and is_enough(found[-1])):
            fitting = [
                log
                for log in self.logs
                if log.until > until and is_within(log.first, position) and is_within(position, log.last)
            ]
            if not fitting:
                break
            best = min(filter(is_enough, fitting), key=lambda log: log.until, default=None)
            found.append(best or max(fitting, key=lambda log: log.until))
            position, until = found[-1].last, found[-1].until
        return found

    def covered(self):
        """Since when and until when any second can be restored without a gap."""
        since = until = None
        for copy in reversed(self.copies):
            logs = self.find_logs(copy)
            reached = logs[-1].until if logs else copy.until
            if until is None:
                until = reached
            elif reached < since:
                break
            since = copy.at
        return since, until


def follow_bases(records, record):
    """The records of the copies on which one builds, the last one first; `None` stands for one that is missing."""
    bases = []
    while record is not None and record["facts"].get("base"):
        record = records.get(record["facts"]["base"])
        bases.append(record)
    return bases


def is_whole(chain, ids):
    return all(record is not None and record["facts"]["of"] in ids for record in chain)
