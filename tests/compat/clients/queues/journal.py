"""The side of queues.py's journal that the programs in Python share."""

import os
import sys
import time


def note(event, number):
    with open(os.environ["QUEUE_JOURNAL"], "a") as journal:
        journal.write(f"{event} {number}\n")


def add_all(add, errors):
    """Calls `add` with each number that standard input asks for."""
    for line in sys.stdin:
        for number in range(*map(int, line.split())):
            try:
                add(number)
                note("acknowledged", number)
            except errors as error:
                print(repr(error), file=sys.stderr)
                note("refused", number)
                time.sleep(0.1)
