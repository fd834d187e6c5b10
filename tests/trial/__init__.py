"""The trial of everything together. README.md explains its modules."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# The trial shares the hosts and processes of `./dev bench --faults`, whose modules import each other by bare names.
sys.path.append(str(ROOT / "benchmarks/run"))
