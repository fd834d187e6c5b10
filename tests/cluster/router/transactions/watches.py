"""Tests that WATCH and scripts notice swaps of their database, and do not mind their neighbours."""

import unittest
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib.running import connect, repeating
from tests.cluster.lib.waiting import wait_until

SPREAD = [f"k{i}" for i in range(12)]  # In several shards.

# Each kind of EXEC takes another way through the router.
BODIES = {
    "write": lambda pipe: pipe.set("{t}done", 1),
    "read": lambda pipe: pipe.get("{t}done"),
    "nothing": lambda pipe: pipe.ping(),
    "write over shards": lambda pipe: pipe.mset(dict.fromkeys(SPREAD, 1)),
    "read over shards": lambda pipe: pipe.mget(SPREAD),
    "script that writes": lambda pipe: pipe.eval("redis.call('GET', '{t}watched') redis.call('SET', 'k0', 1)", 0),
    "script that reads": lambda pipe: pipe.eval("return redis.call('GET', '{t}watched')", 0),
}


class Watches(unittest.TestCase):
    def setUp(self):
        self.client, self.other = connect(), connect(1)
        self.client.flushall()

    def expect(self, commits, meanwhile):
        for name, body in BODIES.items():
            with self.subTest(name), self.client.pipeline() as pipe:
                pipe.watch("{t}watched")
                meanwhile()
                pipe.multi()
                body(pipe)
                if commits:
                    pipe.execute()
                else:
                    self.assertRaises(redis.WatchError, pipe.execute)

    def come_and_go(self, key):
        self.client.set(key, 1)
        self.client.delete(key)

    def expire(self, key):
        self.client.set(key, 1, px=1)
        wait_until(lambda: not self.client.exists(key), "the key expires", 30, pause_s=0.05)

    def swap_twice(self, a, b):
        self.client.swapdb(a, b)
        self.client.swapdb(a, b)

    def test_neighbours_do_not_break_the_watch_of_an_absent_key(self):
        with repeating(lambda client: client.pipeline().set("{t}busy", 1).delete("{t}busy").execute()):
            self.expect(True, lambda: (self.come_and_go("{t}a"), self.expire("{t}b")))

    def test_a_key_that_came_and_went_breaks_its_watch(self):
        self.expect(False, lambda: self.come_and_go("{t}watched"))
        self.expect(False, lambda: self.expire("{t}watched"))

    def test_swaps_break_a_watch_if_the_key_is_on_either_side(self):
        self.other.set("{t}watched", 1)
        self.expect(False, lambda: self.swap_twice(0, 1))
        self.client.set("{t}watched", 0)
        self.expect(False, lambda: self.swap_twice(0, 2))

    def test_other_swaps_do_not(self):
        self.expect(True, lambda: self.swap_twice(0, 1))
        self.client.set("{t}watched", 0)
        self.expect(True, lambda: self.client.swapdb(1, 2))

    def copy_around_swaps(self, read):
        """Runs a script that reads between two SWAPDBs, and returns what it has written. At each gate the script
        makes an error, which INFO counts at once, and then waits for a subscriber."""
        def errors():
            return self.client.info("stats")["total_error_replies"]

        script = f"""local function gate(name)
                redis.pcall('PING', 'one', 'too many')
                repeat until redis.call('PUBSUB', 'NUMSUB', name)[2] > 0
            end
            redis.call('EXISTS', 'name')
            gate('before') local value = {read} gate('after')
            redis.call('SET', 'copy', value)"""
        self.client.mset({"name": "a", "only in a": 1})
        self.other.mset({"name": "b", "only in b": 1})
        with ThreadPoolExecutor(1) as pool, connect().pubsub() as gates:
            runner = connect()
            runner.ping(), gates.ping()  # A client may get errors while it connects.
            before = errors()
            done = pool.submit(runner.eval, script, 0)
            for reached, gate in enumerate(("before", "after"), 1):
                wait_until(lambda: errors() >= before + reached,
                           f"the script is at the gate '{gate}'", 30, pause_s=0.05)
                self.client.swapdb(0, 1)
                gates.subscribe(gate)
            done.result()
        return self.client.get("copy")

    def test_a_script_keeps_no_value_from_between_two_swaps(self):
        self.assertEqual(self.copy_around_swaps("redis.call('GET', 'name')"), b"a")

    def test_a_script_keeps_no_walk_from_between_two_swaps(self):
        self.assertEqual(self.copy_around_swaps("redis.call('KEYS', 'only*')[1]"), b"only in a")


unittest.main(verbosity=2)
