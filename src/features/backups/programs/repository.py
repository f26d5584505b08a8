"""A repository of restic at an object storage, and the notes that a node keeps of its backups."""

import json
import os
import signal
import subprocess
import sys
import tempfile
import time

from nonet.files import read_json, write_json
from nonet.mariadb import DatabaseError
from nonet.mariadb_backup import summarize_errors
from nonet.progress import STREAM_STEP, describe_stall, kill_on_stall


class BackupError(Exception):
    """What went wrong, in a sentence for people."""

    def __init__(self, sentence: str, said: str = "") -> None:
        """`said` is the output of restic, from which the bot gets a code."""
        super().__init__(sentence)
        self.code = find_code(said.lower())


class NoRestorePoint(BackupError):
    """A moment cannot be restored. The bot offers the nearest that can, which it reads in the first line."""

    def __init__(self, sentence: str, nearest: list[int]) -> None:
        super().__init__(f"nearest: {' '.join(map(str, nearest))}\n{sentence}")


def find_code(said: str) -> str | None:
    if any(part.lower() in said for part, _ in KEY_CAUSES):
        return "key_refused"
    # Only damage is final. Beside any other cause, more may be missing than is damaged.
    causes = {part for part in (*(part for part, _ in CAUSES), *AWAY) if part.lower() in said}
    return "damaged" if causes == {DAMAGE} else None


def give_up(*_):
    raise BackupError("It was ended before it was done, because it took too long or the node was shut down.")


def run_job(job, work):
    """Runs a job and notes how it ended: with the facts that it returns, or with what went wrong."""
    repository = Repository(sys.argv[1])
    signal.signal(signal.SIGTERM, give_up)
    try:
        facts = work(repository)
    except BackupError as error:
        repository.note(job, problem=str(error), code=error.code)
        sys.exit(str(error))
    except DatabaseError as error:
        repository.note(job, problem=f"MariaDB: {error}", code=None)
        sys.exit(f"MariaDB: {error}")
    except Exception as error:
        repository.note(job, problem=f"{type(error).__name__}: {error}", code=None)
        raise
    # Of a pair, one node has the turn, and the other one has nothing to tell.
    if facts is not None:
        repository.note(job, **{"problem": None, "code": None, **facts})


def start_job(job):
    """Has systemd begin another job of this node, and does not wait for it."""
    if os.path.isdir("/run/systemd/system"):
        subprocess.run(["systemctl", "start", "--no-block", f"nonet-backup-{job}.service"], capture_output=True, check=False)


# What restic says, which has words of its own for most codes of S3, and what it means. The first that fits counts.
KEY_CAUSES = (
    ("you provided does not exist in our records", "The key of the bucket does not exist any more."),
    ("signature we calculated does not match", "The secret key does not belong to the access key of the bucket."),
    ("Access Denied", "The key of the bucket has no right to do this."),
    ("AccessDenied", "The key of the bucket has no right to do this."),
)
DAMAGE = "ciphertext verification failed"
CAUSES = (
    ("server's time is too large", "The clock of this node is more than 15 minutes wrong, so the storage refuses it."),
    ("QuotaExceeded", "The bucket is full."),
    ("specified bucket does not exist", "The bucket does not exist any more."),
    *KEY_CAUSES,
    ("wrong password", "The password of this node does not open the backups."),
    ("already locked", "Another machine works on the backups, or has died while it did."),
    (DAMAGE, "The backup is damaged: a part of it has changed since it was stored."),
    ("no space left on device", "The disk of this node is full."),
)
AWAY = (
    *("connection refused", "connection reset", "connection closed", "i/o timeout", "no such host"),
    *("network is unreachable", "no route to host", "unexpected EOF", "SlowDown"),
)


def explain(text):
    """The cause in what a program said."""
    known = [sentence for part, sentence in CAUSES if part.lower() in text.lower()]
    away = [f"The object storage does not answer: {part}." for part in AWAY if part.lower() in text.lower()]
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return [*known, *away, *lines[-1:], "It ended without a word."][0]


def describe_failure(program: str, output: str) -> str:
    """For a program that writes to restic, or reads from it."""
    return f"{program} failed: {summarize_errors(output)}"


def explain_delay(text):
    """restic tries again for a long time, and says why."""
    return explain(text) if text.strip() else "The object storage does not answer in time."


class Repository:
    """Reads its settings from a file that root alone can read."""

    def __init__(self, path):
        with open(path, encoding="utf-8") as file:
            self.settings = json.load(file)
        self.state = self.settings["state"]
        # Seconds for one call; systemd ends the most frequent job after an hour.
        self.patience = self.settings.get("patience", 3300)
        self.environment = {
            **os.environ,
            "RESTIC_REPOSITORY": self.settings["repository"],
            "RESTIC_PASSWORD": self.settings["password"],
            "RESTIC_CACHE_DIR": f"{self.state}/cache",
            "AWS_ACCESS_KEY_ID": self.settings["accessKey"],
            "AWS_SECRET_ACCESS_KEY": self.settings["secretKey"],
            # Times of snapshots can be compared as texts.
            "TZ": "UTC",
            # One processor is left to what visitors need.
            "GOMAXPROCS": "1",
            # Go lets garbage grow as large as the data in use, and a job is killed at 40 % of the memory. From 30 % on, it collects sooner.
            "GOMEMLIMIT": str(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") * 3 // 10),
        }

    def restic(self, *words, allowed=(0,), **options):
        """Runs restic and returns what it printed."""
        end = time.monotonic() + self.patience
        done = self.run(*words, **options)
        while "already locked" in done.stderr and time.monotonic() < end:
            # Whoever deletes old backups is waited for, and a machine that died while it did keeps nobody out.
            self.run("unlock")
            done = self.run(*words, **options)
            if "already locked" in done.stderr:
                time.sleep(5)
        if done.returncode not in allowed:
            raise BackupError(explain(done.stderr), done.stderr)
        return done.stdout

    def run(self, *words, seconds=None, source=subprocess.DEVNULL, folder=None):
        """Runs restic in a folder, with a pipe or a file as its `source`."""
        command = ["restic", "--quiet", *words]
        options = {"stdin": source, "cwd": folder, "capture_output": True, "timeout": seconds or self.patience}
        try:
            done = subprocess.run(command, env=self.environment, check=False, **options)
        except subprocess.TimeoutExpired as error:
            said = (error.stderr or b"").decode(errors="replace")
            raise BackupError(explain_delay(said), said) from error
        done.stdout, done.stderr = done.stdout.decode(), done.stderr.decode(errors="replace")
        return done

    def store(self, tags, *what, **options):
        """Stores what the words for `restic backup` name. Returns the snapshot, and how many bytes it has."""
        return self.find_stored(self.restic(*self.words_to_store(tags), *what, **options))

    def store_text(self, name, text, tags):
        """Stores a text as one file."""
        with tempfile.TemporaryFile() as file:
            file.write(text.encode())
            file.seek(0)
            return self.store(tags, "--stdin", "--stdin-filename", name, source=file)

    def store_output(self, name, command, tags):
        """Stores what a program prints as one file. Where the program fails, there is none."""
        words = [*self.words_to_store(tags), "--stdin", "--stdin-filename", name]
        output, source = os.pipe()
        with tempfile.TemporaryFile() as said:
            pipes = {"stdin": output, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
            restic = subprocess.Popen(["restic", "--quiet", *words], env=self.environment, **pipes)
            os.close(output)
            # An increment sends nothing while it reads tables that have not changed.
            with kill_on_stall(restic, self.settings.get("patience", 19 * 3600), STREAM_STEP):
                done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=source, stderr=said, check=False)
                # restic takes the end of its input for success, so it gets to see none.
                is_interrupted = done.returncode != 0 and restic.poll() is None
                if is_interrupted:
                    restic.send_signal(signal.SIGINT)
                os.close(source)
                summary, problem = restic.communicate()
            # When restic ends first, the program fails as well, for want of a reader.
            if restic.returncode == -signal.SIGKILL:
                raise BackupError(explain_delay(problem), problem)
            if restic.returncode != 0 and "Fatal" in problem and not (is_interrupted and "context canceled" in problem):
                raise BackupError(explain(problem), problem)
            if done.returncode != 0:
                said.seek(0)
                raise BackupError(describe_failure(command[0], said.read().decode(errors="replace")))
        return self.find_stored(summary)

    def unpack(self, snapshot, name, command):
        """Has a program read a stored file."""
        with tempfile.TemporaryFile() as said:
            dump = ["restic", "--quiet", "dump", snapshot, name]
            restic = subprocess.Popen(dump, env=self.environment, stdout=subprocess.PIPE, stderr=said, text=True)
            with kill_on_stall(restic) as stalled, restic:
                done = subprocess.run(command, stdin=restic.stdout, capture_output=True, check=False, text=True)
            if restic.returncode != 0 or done.returncode != 0:
                said.seek(0)
                problem = said.read().decode(errors="replace") + (f"\n{describe_stall()}" if stalled.is_set() else "")
                # When the program ends first, restic fails as well, for want of a reader.
                if restic.returncode in (0, -signal.SIGPIPE) or "broken pipe" in problem:
                    raise BackupError(describe_failure(command[0], done.stderr))
                raise BackupError(explain(problem or done.stderr))

    def words_to_store(self, tags):
        named = ",".join(name if value is None else f"{name}={value}" for name, value in tags.items())
        return ["backup", "--json", "--host", self.settings["cluster"], "--tag", named]

    def find_stored(self, summary):
        """Older versions of restic print the beginning of an id only."""
        facts = json.loads(summary.splitlines()[-1])
        (snapshot,) = json.loads(self.restic("snapshots", "--json", facts["snapshot_id"]))
        return {"id": snapshot["id"], "bytes": facts["total_bytes_processed"]}

    def snapshots(self, *tags):
        """Those that have all tags, the oldest first, with what their tags say as `facts`."""
        words = ["--tag", ",".join(tags)] if tags else []
        found = json.loads(self.restic("snapshots", "--json", *words) or "[]") or []
        for snapshot in found:
            snapshot["facts"] = dict(tag.split("=", 1) for tag in snapshot.get("tags") or [] if "=" in tag)
        return sorted(found, key=lambda snapshot: snapshot["time"])

    def note(self, job, **facts):
        """Notes how a job ended, for whoever asks this node. Facts that are not given stay as they were."""
        write_json(f"{self.state}/{job}.json", {**self.read_note(job), "at": int(time.time()), **facts})

    def read_note(self, job):
        return read_json(f"{self.state}/{job}.json")
