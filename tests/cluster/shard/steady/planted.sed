# Plants three bugs for the test of steady state (steady.py).
# A write that changes the expiry of a key leaves the index row of the old expiry.
s/if (shard_row_due_ms(old) != due_ms)/if (false)/
# Clients' writes are no debt: each entry removes one share, and no writer waits. The share is tiny, because on a busy
# machine the clients write so slowly that entries with a whole share keep up.
s/DEBT_PER_LOAD = 2/DEBT_PER_LOAD = 0/
s/shard_removal_write(machine, shares \* SHARD_SHARE_LOAD,/shard_removal_write(machine, shares * 8,/
# A share of a removal frees four pages.
s/FREED_COUNT_SHARE = 128 << 10/FREED_COUNT_SHARE = 8 << 20/
