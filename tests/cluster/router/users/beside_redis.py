#!/usr/bin/python3
"""Gives a cluster and redis-server the same random rules, and the same random commands as that user.

TORC_SEED (1) and TORC_ROUNDS (150) choose them.
"""

import os
import random
import re

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import start_redis
from tests.cluster.lib.talk import Client, address, pairs

NAMES = ["a", "ab", "b", "ba", "c"]
PATTERNS = ["a", "a*", "*a", "b?", "[bc]", "*b*"]
# No "(" alone: if another selector follows, Redis 7.0 drops the words before that, and torc refuses them.
WRONG = ["+nosuch", "+@nosuch", "-get|a", "+config|nosuch", "+config|get|a", "%X~a", "%", "#12", ")", "foo",
         "+get|", "(on)", "!" + 64 * "0"]
# K is a key or a channel. These commands have the same replies in both.
RUN = ["get K", "set K 1", "set K 2 get", "mget K K", "mset K 1 K 2", "del K K", "exists K", "incr K", "copy K K",
       "rename K K", "strlen K", "getdel K", "bitop or K K K", "publish K m", "select 0", "select 1", "ping",
       "acl whoami", "client getname", "ttl K", "setnx K 3", "bitfield K get u8 0"]
TRY = ["eval s 2 K K", "eval_ro s 1 K", "subscribe K K", "bitfield K set u8 0 1"]
CALL = "return redis.pcall(unpack(ARGV))"
ASK = "return redis.acl_check_cmd(unpack(ARGV))"


class Pair:
    def __init__(self, addresses, *login):
        self.clients = [Client(at, *login) for at in addresses]

    def all(self, *commands, tidy=lambda reply: reply):
        ours, theirs = (client.all(*commands) for client in self.clients)
        for command, our, their in zip(commands, ours, theirs):
            assert tidy(our) == tidy(their), f"{command}\ntorc:  {our}\nRedis: {their}"
        return ours


def permission(draw, categories, commands):
    sign = draw.choice("++-")
    return draw.choice([
        sign + "@" + draw.choice(categories), sign + "@" + draw.choice(categories),
        sign + draw.choice(commands), sign + draw.choice(RUN).split()[0].upper(),
        draw.choice(["~", "%R~", "%W~", "%rw~"]) + draw.choice(PATTERNS),
        draw.choice(["~", "%R~", "%W~", "&", "&"]) + draw.choice(PATTERNS),
        draw.choice(["+@all", "allcommands", "+@all", "nocommands", "allkeys", "resetkeys", "&*", "resetchannels",
                     "+select|1", "+get|a", "+eval", "+@transaction"])])


def rules(draw, categories, commands):
    words = []
    for _ in range(draw.randrange(1, 7)):
        kind = draw.random()
        if kind < 0.15:
            selector = "(" + " ".join(permission(draw, categories, commands) for _ in range(draw.randrange(5))) + ")"
            words += draw.choice([[selector], selector.split()])
        elif kind < 0.25:
            words.append(draw.choice(["on", "off", ">p", ">q", "nopass", "resetpass", "clearselectors", "reset",
                                      "skip-sanitize-payload"]))
        else:
            words.append(draw.choice(WRONG) if kind < 0.28 else permission(draw, categories, commands))
    return words


def without_commands(reply):
    """Redis 7.0 derives other rules on commands. ACL DRYRUN compares their effect."""
    if not isinstance(reply, list):
        return reply
    return [without_commands(item) for at, item in enumerate(reply) if at == 0 or reply[at - 1] != "commands"]


def without_passwords(reply):
    return re.sub(r"[<>].*(?=':)", "", reply)


def fill(draw, line):
    return [draw.choice(NAMES) if word == "K" else word for word in line.split()]


def compare(cluster, addresses):
    draw = random.Random(int(os.environ.get("TORC_SEED", 1)))
    admin = Pair(addresses)
    ours, theirs = admin.clients
    categories = admin.all(["ACL", "CAT"])[0]
    commands = sorted(set(ours("COMMAND", "LIST")) & set(theirs("COMMAND", "LIST")))
    newer = set(ours("COMMAND", "LIST")) - set(commands)
    for category in categories:
        assert set(ours("ACL", "CAT", category)) - newer == set(theirs("ACL", "CAT", category)) & set(
            commands), category
    arities = {info[0]: abs(info[1]) for info in ours("COMMAND", "INFO", *commands)}
    arities["pfmerge"] = 3  # Without a source, Redis 7.0 checks no key at all.
    # torc has no subcommands of CLUSTER. A container without a subcommand has too few words.
    commands_to_try = [name for name in commands if name != "cluster" and name + "|help" not in commands]
    admin.all(["ACL", "SETUSER", "u", "on", "nopass"])
    user = Pair(addresses, "u", "any")
    denied = 0
    for _ in range(int(os.environ.get("TORC_ROUNDS", 150))):
        change = rules(draw, categories, commands)
        print(change)
        admin.all(["ACL", "SETUSER", "u", *change], tidy=without_passwords)
        admin.all(["ACL", "GETUSER", "u"], tidy=without_commands)
        tries = [(name.split("|") + draw.choices(NAMES, k=5))[:arities[name]] for name in commands_to_try]
        tries += [fill(draw, line) for line in RUN + TRY]
        admin.all(*(["ACL", "DRYRUN", "u", *words] for words in tries + [["psubscribe", draw.choice(PATTERNS)]]))

        plain, queued, called = ([fill(draw, draw.choice(RUN)) for _ in range(4)] for _ in range(3))
        called = [words for words in called if words[0] not in ("acl", "client")]
        replies = user.all(*plain, *(["EVAL", script, 0, *words] for words in called for script in (CALL, ASK)))
        denied += sum(str(reply).startswith("-NOPERM") for reply in replies)
        user.all(["MULTI"], *queued)
        admin.all(["ACL", "SETUSER", "u", permission(draw, categories, commands)])
        user.all(["EXEC"])
        log = [[{**pairs(entry), "age-seconds": 0, "client-info": 0} for entry in client("ACL", "LOG", 100)]
               for client in admin.clients]
        assert {(e["reason"], e["context"], e["object"]) for e in log[0]} == {
            (e["reason"], e["context"], e["object"]) for e in log[1]}, log
        admin.all(["ACL", "LOG", "RESET"])
    assert denied > 0


def same_as_redis(cluster):
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1)
    compare(cluster, [address(cluster), start_redis(cluster, 201)])


run(same_as_redis)
