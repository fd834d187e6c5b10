#!/usr/bin/python3 -B
"""differential.py PROGRAM SERVER -- runs differential_test beside Redis 8.8 or Valkey 9.1."""

import os
import sys

from servers import path_of

os.execv(sys.argv[1], [sys.argv[1], "--server", path_of(sys.argv[2])])
