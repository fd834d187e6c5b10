#!/usr/bin/python3 -B
"""Types the README and the tour into one directory, and does what `status` advises. The argument names the case."""

import os
import re
import shlex
import sys
from pathlib import Path

from terminal import SAMPLE_COUNT, terminal
from tests.cluster.lib.manual import BLOCK, blocks_under
from tests.cluster.lib.waiting import wait_until


def type_readme(reader):
    for command in BLOCK.search(Path("README.md").read_text())[2].splitlines():
        reader.type(command)
    assert reader.run("jobs -r"), "the console has exited"
    reader.type_section("README.md", "More shards")


def run_readme_program(reader):
    """Builds the README's C program with the shared library. A Redis client must see its write."""
    [program] = blocks_under("README.md", "From C", "c")
    (reader.folder / "program.c").write_text(program)
    header, library = (shlex.quote(os.path.abspath(folder)) for folder in ("router", "router/libtorc"))
    reader.run(f"cc -Wall -Wextra -Werror -I{header} program.c -L{library} -l:libtorc.so.0 -o program")
    cluster = reader.type("./dev status").split()[1]
    node = re.search(r"tcp://\S+", reader.run("./dev ps"))[0]
    reader.run(f"LD_LIBRARY_PATH={library} ./program {cluster} {node}")
    assert reader.run("redis-cli -p 7379 GET colour") == '"green"\n'


def type_tour(reader):
    reader.type_section("docs/use/tour.md", "A tour on one machine")


def start_again(reader, nodes):
    """The cluster starts, is whole, and has the sample data and the greeting."""
    assert f"torc runs: {nodes} nodes" in reader.run("./dev up --detach")
    assert " down " not in reader.run("./dev ps")
    assert reader.run("redis-cli -p 7379 KEYS 'sample-*' | wc -l") == f"{SAMPLE_COUNT}\n"
    assert reader.run("redis-cli -p 7379 GET greeting") == '"hello"\n'


def kill(reader, process):
    reader.run(f"kill -9 $(./dev ps | awk '$1 == \"{process}\" {{print $4}}')")


def advised(reader, pattern):
    """Waits until `status` advises a command that matches, and returns the command."""
    return wait_until(lambda: re.search(f"`({pattern})`", " ".join(reader.attempt("./dev status")[1].split())),
                      f"status advises {pattern}")[1]


def readme_then_tour(reader):
    type_readme(reader)
    run_readme_program(reader)
    type_tour(reader)
    start_again(reader, nodes=5)
    reader.run("redis-cli -p 7379 FLUSHALL && ./dev down && ./dev up --detach")
    assert reader.run("redis-cli -p 7379 DBSIZE") == "(integer) 0\n"


def tour_then_readme(reader):
    type_tour(reader)
    type_readme(reader)
    start_again(reader, nodes=5)


def advice(reader):
    reader.run("./dev up --detach --history --nodes 5 && redis-cli -p 7379 SET greeting hello")
    for process, command in (("s3", "restart s3"), ("r1", "restart r1"), ("h1", "up --detach")):
        kill(reader, process)
        reader.run(advised(reader, f"./dev {command}"))
        assert " down " not in reader.run("./dev ps")

    kill(reader, "s2")
    reader.run("rm -r .torc/s2")
    assert "`./dev replace s2`" in reader.attempt("./dev up --detach")[1]
    reader.run(advised(reader, "./dev replace s2"))
    reader.run("./dev down")
    start_again(reader, nodes=5)

    # The reader stops and deletes only one of the two nodes that leave.
    reader.run("./dev admin -- shrink 4 5 --yes")
    assert "stop it, and delete its data directory" in " ".join(reader.type("./dev status").split())
    kill(reader, "s4")
    reader.run("rm -r .torc/s4 && ./dev down")
    for _ in ("stopped", "running"):
        said = reader.run("./dev up --detach")
        assert "s5 has left the cluster" in said and "torc runs: 3 nodes" in said
    assert "still runs" not in reader.type("./dev status")
    reader.run("./dev grow")


def lost_majority(reader):
    reader.run("./dev up --detach && redis-cli -p 7379 SET greeting hello")
    kill(reader, "s2")
    kill(reader, "s3")
    reader.run("rm -r .torc/s3")
    recover = advised(reader, "./dev admin -- recover [^`]*")
    apply = wait_until(lambda: re.search("`(.* --apply .*)`", reader.attempt(recover)[1]), "a plan", seconds=180,
                       pause_s=5)
    reader.run(f"{apply[1]} --yes")
    reader.run("./dev down && ./dev up --detach")
    assert re.search("^s2 +node +down", reader.run("tail -n 3 .torc/s2.log; ./dev ps"), re.M)
    assert reader.run("redis-cli -p 7379 GET greeting") == '"hello"\n'
    reader.type("./dev status")


with terminal() as opened:
    globals()[sys.argv[1]](opened)
