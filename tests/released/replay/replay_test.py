#!/usr/bin/python3
"""Replays the logs of archives, and compares the results with those of a release (../README.md).

replay_test.py PROGRAM ARCHIVE...               compares each archive's results with its file in this folder
replay_test.py --unpacked DIR PROGRAM ARCHIVE   the same with a copy of DIR, to which the archive was unpacked
replay_test.py --record PROGRAM ARCHIVE...      writes the files of archives that have none

PROGRAM is built from replay.c.
"""

import argparse
import difflib
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).parent


def replay(program: Path, archive: Path, unpacked: Path | None) -> list[str]:
    lines = []
    with tempfile.TemporaryDirectory() as folder:
        if unpacked:  # The program changes the directories.
            subprocess.run(["cp", "--recursive", "--sparse=always", f"{unpacked}/.", folder], check=True)
        else:
            subprocess.run([sys.executable, HERE.parent / "released.py", "unpack", archive, folder], check=True)
        for node in sorted(path.parent for path in Path(folder).glob("*/superblock.0")):
            output = subprocess.run([program, node], check=True, stdout=subprocess.PIPE, text=True).stdout
            lines += [f"{node.name} {line}" for line in output.splitlines(keepends=True)]
    assert lines, f"{archive} has no replica"
    return lines


def main() -> int:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--unpacked", type=Path)
    parser.add_argument("program", type=Path)
    parser.add_argument("archives", type=Path, nargs="+")
    options = parser.parse_args()
    failed = False
    for archive in options.archives:
        pinned = HERE / archive.name.replace(".tar.xz", ".txt")
        if options.record:
            if not pinned.exists():
                pinned.write_text("".join(replay(options.program, archive, options.unpacked)))
            continue
        wanted = pinned.read_text().splitlines(keepends=True)
        found = replay(options.program, archive, options.unpacked)
        sys.stdout.writelines(difflib.unified_diff(wanted, found, pinned.name, "this version", n=0))
        failed |= found != wanted
    if failed:
        print("This version applies old entries differently, so replicas would differ. Fix the code, not the files.")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
