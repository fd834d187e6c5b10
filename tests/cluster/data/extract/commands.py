#!/usr/bin/python3 -B
"""`history list`, `extract`, `check` and `feed` on archives of the model, which needs no cluster."""

import base64
import json
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from tests.cluster.lib import mock_s3

ADMIN = Path(os.environ.get("TORC_BIN_DIR", "."), "admin/torc-admin").resolve()
MADE = Path(os.environ.get("TORC_BIN_DIR", "."), "tests/cluster/data/extract/made").resolve()
DIR = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
ENV = dict(os.environ, TZ="UTC", TMPDIR=str(DIR))


class Archive:
    """Its first point is one second after 2026-01-12T14:00:00Z."""

    def __init__(self, name):
        self.dir = DIR / name
        self.maker = subprocess.Popen([MADE, self.dir], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.points = [{}]

    def step(self, count=1, step_ms=1000, writes=2, deletions=0, flush=0, gaps=0, reads=0):
        for _ in range(count):
            print(step_ms, writes, deletions, flush, gaps, reads, 1, file=self.maker.stdin, flush=True)
            versions = map(int, self.maker.stdout.readline().split())
            self.points.append({f"key:{key}": value_of(version) for key, version in enumerate(versions) if version})
        return len(self.points) - 1


def value_of(version):
    return bytes((version + i) % 256 for i in range(version * 37 % 400 if version % 5 == 0 else version % 20))


def admin(*words, expect=0, env=ENV):
    done = subprocess.run([ADMIN, *map(str, words)], env=env, capture_output=True, text=True, timeout=120)
    assert done.returncode == expect, done
    return done


def refusal(*words):
    return admin(*words, expect=2).stderr


def extract(archive, *words, **options):
    shutil.rmtree(DIR / "out", ignore_errors=True)
    done = admin("history", "extract", archive, DIR / "out", "--json", *words, **options)
    return json.loads(done.stdout), done.stderr


def story():
    archive = Archive("the archive")
    archive.step(2, writes=200)
    archive.step(reads=15)  # Point 3 is the first complete one.
    archive.step(7)
    archive.step(3, gaps=2)  # 11 to 13
    archive.step(7, reads=2)
    archive.step(step_ms=600_000)  # 21, at 14:10:20
    archive.step(189, reads=1)
    archive.step(flush=1)  # 211
    archive.step(9, deletions=1)
    return archive


def times(archive):
    for at, point in (("2026-01-12T14:00:05Z", 5), ("2026-01-12 14:00:05.999", 5), ("2026-01-12T15:00:14+01:00", 14),
                      ("210", 210)):
        result, said = extract(archive.dir, "--at", at)
        assert (result["point"], result["keys"]) == (point, len(archive.points[point])), result
        assert "warning" not in said, said
    assert "is verified" in admin("backup", DIR / "out", "--check").stdout
    assert extract(archive.dir, "--point", 210)[0] == result, "the same point gives the same backup"
    assert "is not empty" in refusal("history", "extract", archive.dir, DIR / "out", "--point", 5)
    for at, point, words in (("2026-01-12T14:00:12Z", 10, "in a gap"),
                             ("2026-01-12T14:05:00Z", 20, "The next one is point 21"),
                             ("latest", 220, "no points were recorded lately")):
        result, said = extract(archive.dir, "--at", at)
        assert result["point"] == point and words in said, (result, said)
    for at, words in (("2026-01-12T14:00:02Z", "from point 3 (2026-01-12T14:00:03.000Z) on"),
                      ("2026-01-01", "too early"), ("2199-01-01", "in the future"), ("12", "before it is point 10"),
                      ("221", "the newest one is 220"), ("10m", "Add ' ago'")):
        result, said = extract(archive.dir, "--at", at, expect=2)
        assert words in result["error"] and not (DIR / "out").exists(), result


def wrong_places(archive):
    extract(archive.dir, "--point", 5)
    (DIR / "empty").mkdir()
    assert "is a backup of one instant" in refusal("restore", DIR / "out", "--at", "latest", "--nodes", "127.0.0.1:1")
    assert "has no points" in refusal("history", "list", DIR / "empty")
    assert "--at TIME is missing" in refusal("history", "extract", archive.dir, DIR / "new")
    assert f"history list '{archive.dir}'" in refusal("restore", archive.dir, "--nodes", "127.0.0.1:1")
    assert "--temp-dir" in refusal("restore", archive.dir, "--at", "latest", "--temp-dir", DIR / "none",
                                   "--nodes", "127.0.0.1:1")
    assert not list(DIR.glob("torc-restore-*"))
    assert "history extract" in refusal("export", archive.dir, DIR / "dump.rdb")
    assert "history check" in admin("backup", "--check", archive.dir, expect=1).stderr


def lists(archive):
    text = admin("history", "list", archive.dir, "--profile", "prod").stdout
    assert len(text.splitlines()) < 32 and text.count("<- mass deletion") == 1, text
    assert f"torc-admin restore '{archive.dir}' --point 210 --missing --profile prod" in text, text
    result = json.loads(admin("history", "list", archive.dir, "--all", "--json").stdout)
    assert (result["oldest"]["point"], result["newest"]["point"]) == (3, 220)
    assert [point["keys"] for point in result["points"]] == list(map(len, archive.points[1:]))
    assert [(gap["before"]["point"], gap["after"]["point"], gap["cause"]) for gap in result["gaps"]] == [
        (10, 14, "incomplete"), (20, 21, "pause")]
    window = ["--since", "2026-01-12 14:00:05", "--until", "2026-01-12 14:00:08", "--json"]
    result = json.loads(admin("history", "list", archive.dir, *window).stdout)
    assert [period["to"]["point"] for period in result["periods"]] == [5, 6, 7, 8] and not result["mass_deletions"]
    assert "No point lies" in admin("history", "list", archive.dir, "--until", "2020-01-01").stdout


def replay(archive, lines, keys=None):
    """Does what a program would, and compares its keys at each point. Yields the events that end points."""
    for event in map(json.loads, lines):
        if event["event"] == "set":
            text = event.get("value")
            keys[event["key"]] = base64.b64decode(event["value_base64"]) if text is None else text.encode()
        elif event["event"] == "delete":
            del keys[event["key"]]
        else:
            keys = dict(archive.points[event["point"]]) if event["event"] == "resync" else keys
            assert keys == archive.points[event["point"]], event
            yield event["event"], event["point"]


def feeds(archive):
    def feed(*words):
        return admin("history", "feed", archive.dir, *words).stdout.splitlines()

    ends = [("end", point) for point in range(221)]
    assert list(replay(archive, feed())) == [("resync", 3), *ends[4:11], ("resync", 14), *ends[15:]]
    assert list(replay(archive, feed("--after", 205), dict(archive.points[205]))) == ends[206:]
    assert next(replay(archive, feed("--after", 12))) == ("resync", 14)
    assert feed("--after", 220) == [] and "newest one is 220" in refusal("history", "feed", archive.dir, "--after", 221)
    matched = {event.get("key") for event in map(json.loads, feed("--match", "key:2?"))}
    assert matched == {None, *(f"key:2{i}" for i in range(4))}
    growing = Archive("growing")
    growing.step()
    with subprocess.Popen([ADMIN, "history", "feed", growing.dir, "--follow"], stdout=subprocess.PIPE) as follower:
        try:
            events = replay(growing, follower.stdout)
            for wish, event in (({"reads": 15}, "resync"), ({}, "end"), ({"gaps": 1, "reads": 1}, "resync"),
                                ({"flush": 1}, "end")):
                assert (event, growing.step(**wish)) == next(events)
        finally:
            follower.kill()


def feed_loses_its_place(archive):
    """A feed that runs begins again if the recorder prunes its place, or if another archive replaces the old one."""
    def pruned(place):
        (place / "kept").mkdir()
        (place / "kept/000000000210-000000000200").touch()
        for number in range(1, 200):
            (place / f"points/000000000/{number:012}").unlink()

    def events_after(change):
        place = DIR / "changing"
        shutil.rmtree(place, ignore_errors=True)
        shutil.copytree(archive.dir, place,
                        ignore=lambda _, names: [name for name in names if name.isdigit() and int(name) > 30])
        with subprocess.Popen([ADMIN, "history", "feed", place, "--follow", "--after", "29"],
                              stdout=subprocess.PIPE) as follower:
            killer = threading.Timer(60, follower.kill)
            killer.start()
            try:
                events = (event for event in map(json.loads, follower.stdout) if "time" in event)
                assert next(events)["point"] == 30
                follower.send_signal(signal.SIGSTOP)
                change(place)
                follower.send_signal(signal.SIGCONT)
                event = next(events)
                return event["event"], event["point"]
            finally:
                killer.cancel()
                follower.kill()

    def copy_of(source, then=lambda place: None):
        def change(place):
            shutil.rmtree(place)
            then(shutil.copytree(source.dir, place))
        return change

    other = Archive("other")
    other.step(writes=7, reads=15)
    other.step(4)
    assert events_after(copy_of(other)) == ("resync", 5)
    other.step(30)
    assert events_after(copy_of(other)) == ("resync", 35)
    assert events_after(copy_of(archive, pruned)) == ("resync", 220)
    for after in 100, "2026-01-12T14:00:05Z":
        event = json.loads(admin("history", "feed", DIR / "changing", "--after", after).stdout)
        assert (event["event"], event["point"]) == ("resync", 220)


def full_disk(archive):
    """A script must not take half of a list for the whole one."""
    for words in ["list", "--json"], ["list"], ["check"], ["feed"]:
        with open("/dev/full", "w") as full:
            done = subprocess.run([ADMIN, "history", *words, archive.dir], stdout=full, stderr=subprocess.PIPE,
                                  text=True)
        assert done.returncode == 1 and done.stderr.count("the output cannot be written") == 1, done


def damage(archive):
    copy = shutil.copytree(archive.dir, DIR / "damaged")
    result = json.loads(admin("history", "check", copy, "--json").stdout)
    assert result["sound"] and result["compared_images"] > 100, result
    name = "points/000000000/000000000100"
    (copy / name).write_bytes((copy / name).read_bytes()[:-1])
    result = json.loads(admin("history", "check", copy, "--json", expect=3).stdout)
    assert [problem["object"] for problem in result["problems"]] == [name]
    assert [(part["from"]["point"], part["to"]["point"]) for part in result["restorable"]] == [(3, 10), (14, 99)]
    said = extract(copy, "--point", 210, expect=2)[0]["error"]
    assert f"{name} is damaged" in said and "up to point 99 " in said and not list((DIR / "out").glob("*")), said
    assert "--partial" in said, said
    result = extract(copy, "--point", 103, "--partial", expect=3)[0]
    assert 0 < result["keys"] < len(archive.points[103]) and result["lost"]["objects"] == 1, result
    assert any("key:" in text for text in result["lost"]["texts"]), result
    assert extract(copy, "--point", 99, "--partial")[0] == extract(copy, "--point", 99)[0]
    assert name in refusal("history", "feed", copy, "--after", 90)
    (copy / "points/000000000/000000000220").write_bytes(b"")
    assert "000000000220 is damaged" in admin("history", "list", copy).stderr
    assert "up to point 219 " in extract(copy, "--at", "latest", expect=2)[0]["error"]


def on_s3(archive):
    """Requests overlap, and a list needs few."""
    server, running = mock_s3.MockS3(), []

    def slowly(request):
        running.append(1)
        time.sleep(0.005)
        running.append(-1)
        return request.carry_out()

    server.objects = {f"prod/{path.relative_to(archive.dir)}": path.read_bytes() for path in archive.dir.glob("*/*/*")}
    server.always, env, place = slowly, server.environment(ENV), f"s3://{server.bucket}/prod"
    assert extract(place, "--point", 210, env=env)[0] == extract(archive.dir, "--point", 210)[0]
    assert max(sum(running[:i]) for i in range(len(running))) >= 2
    server.seen.clear()
    listed = admin("history", "list", place, "--json", env=env).stdout
    assert listed == admin("history", "list", archive.dir, "--json").stdout
    assert len(server.seen) < 50, len(server.seen)
    assert "is sound" in admin("history", "check", place, "--since", 215, env=env).stdout


def main():
    archive = story()
    for case in times, wrong_places, lists, feeds, feed_loses_its_place, full_disk, damage, on_s3:
        case(archive)
        print(f"{case.__name__}: passed")
    shutil.rmtree(DIR)


main()
