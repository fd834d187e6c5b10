"""Finds the servers that ./dev has got from conda-forge (tools/lib.sh)."""

import sys
from pathlib import Path

PROGRAMS = {"redis8": ("Redis 8.8", "redis-server"), "valkey9": ("Valkey 9.1", "valkey-server")}


def path_of(name: str) -> Path:
    """Skips the test if the server is missing."""
    title, program = PROGRAMS[name]
    path = Path(__file__).resolve().parents[4] / f"tools/build/unpacked-{name}/bin" / program
    if not path.exists():
        print(f"SKIPPED: torc was not compared with {title}; ./dev compare says how to get that server")
        sys.exit(0)
    return path
