# Plants three bugs for the test of steady state (steady.py).
# A SET does not read the row that it replaces, so the index row of the old expiry stays.
s/return (shard_is_steady(run->machine) /return (false /
# Clients' writes are no debt: each entry removes one share, and no writer waits.
s/DEBT_PER_LOAD = 2/DEBT_PER_LOAD = 0/
# A share of a removal frees four pages.
s/FREED_COUNT_SHARE = 128 << 10/FREED_COUNT_SHARE = 8 << 20/
