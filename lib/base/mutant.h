/*
 * lib/base/mutant -- bugs that are planted on purpose, to show that the tests find them. Each one has a
 * switch. paxos/mutant.h has the bugs of consensus, and this list has all others.
 *
 * In the product, TORC_MUTANT(name) is the constant false. In test builds that define TORC_MUTANTS
 * (tests/mutants.bzl), it is true for the bug that torc_mutant selects.
 *
 * In the product a bug is only a condition that switches off or loosens code that is there anyway. A bug
 * that needs code of its own is in tests/sim/planted.
 */
#ifndef TORC_LIB_BASE_MUTANT_H
#define TORC_LIB_BASE_MUTANT_H

#include <stdint.h>

#define TORC_MUTANT_LIST(X)                                                                        \
    X(SYNC_SKIPPED, "a log batch counts as durable before its sync")                               \
    X(SUPERBLOCK_UNSYNCED, "a superblock counts as durable before its sync")                       \
    X(NAMES_UNSYNCED, "a segment's new name counts as durable before its directory is synced")     \
    X(RECOVERY_UNSYNCED, "recovery treats records in the page cache as durable")                   \
    X(STAMP_UNCHECKED, "recovery accepts a block from an earlier use of its segment")              \
    X(HASH_UNCHECKED, "recovery does not check the checksums of blocks")                           \
    X(ROT_IS_TORN, "recovery takes damage after the last synced batch for an incomplete write")    \
    X(RECYCLED_UNCOPIED, "a segment is recycled although its promises are still needed")           \
    X(OLDEST_RECORD_COUNTS, "recovery uses the first record of a slot instead of the last one")    \
    X(PROMISE_LOST_AT_RECOVERY, "recovery forgets the promise that an accept implies")             \
    X(TRIM_BEFORE_FLUSH, "the log drops entries before the state with them is flushed")            \
    X(INCARNATION_REUSED, "a node starts with the incarnation of its previous start")              \
    X(NO_GREETING, "a node votes before its peers have told it what they know of its log")         \
    X(LINEAGE_UNCHECKED, "the start-up handshake compares only the lengths of logs")               \
    X(SEEN_FORGOTTEN, "a restart forgets what the node has seen of its peers' logs")               \
    X(USED_REPLICA_BUILT, "a replica is built although an earlier one with its id may have voted") \
    X(SECOND_CLUSTER, "a node that lost its data becomes a second cluster beside the old one")     \
    X(REPEATED_TAKEN, "a node accepts a message that it has received before")                      \
    X(FORMER_LIFE_TAKEN, "a node accepts a message for one of its earlier incarnations")           \
    X(OLD_MAP_TAKEN, "a node replaces its map by an older one")                                    \
    X(ROUTER_OLD_MAP, "a router replaces its map by an older one")                                 \
    X(GREETING_REFUSED, "a node does not answer a greeting of an earlier incarnation")             \
    X(REQUEST_TWICE, "a leader accepts the same message with requests twice")                      \
    X(DRAFT_ALWAYS_GROWS, "each change of a value in place multiplies the memory for it")          \
    X(PIECES_OUTLIVE_HEAD, "a small value that replaces a split one leaves its pieces behind")     \
    X(PIECE_NOT_COMMITTED, "a commit leaves out the last changed piece of a split value")          \
    X(EXPIRED_KEY_COUNTED, "DBSIZE counts expired keys that are not removed yet")                  \
    X(FLUSHED_ROW_LISTED, "walks and backups take a flushed row for a key")                        \
    X(FLUSH_MISSES_VNODE, "a flush passes over a vnode that has moved")                            \
    X(FLUSH_PASSES_LOCKS, "a flush runs while transactions are prepared")                          \
    X(PURGE_NOT_REPEATED, "a second flush does not make the purge of a vnode begin again")         \
    X(PURGE_FORGETS_LOCKED, "the mark of a flush goes although a locked row has stayed")           \
    X(ENTRY_NEVER_FULL, "an entry runs all its requests, whatever they cost")                      \
    X(TURN_NEVER_FULL, "a turn applies and reads all that is there, whatever that costs")          \
    X(REFUSED_BATCH_FORGOTTEN,                                                                     \
      "a batch counts as written although the state was too busy to take it")                      \
    X(APPLIED_APART, "batches are written without the applied slot that belongs to them")          \
    X(LOCAL_CLOCK, "one node counts on from its own clock instead of the entry's stamp")           \
    X(VERSION_SHARED, "all operations of a request get the same version")                          \
    X(EXPIRED_SEEN, "reads find expired keys until they are removed")                              \
    X(EXPIRED_SEEN_HERE, "one node finds expired keys when it applies entries")                    \
    X(CLOCK_NOT_MOVED,                                                                             \
      "a read reports a key as expired before the group's clock has reached that time")            \
    X(REMOVAL_BLIND, "an expired key is removed although it was written again meanwhile")          \
    X(RECORD_BY_SESSION, "a request gets the recorded answer of another request of its router")    \
    X(RECORD_NOT_ASKED, "a second copy of a proposed request runs again")                          \
    X(RECORDS_NOT_LOADED, "a restart forgets the records of requests")                             \
    X(REFUSAL_UNRECORDED, "a request that changed nothing leaves no record")                       \
    X(LAST_TIME_UNCHECKED, "a copy of a request runs again after its record was deleted")          \
    X(FOLLOWER_READS, "a follower answers reads from its own state")                               \
    X(OUTCOME_TO_WRONG_ROUTE, "a leader sends an answer to the wrong router")                      \
    X(NOTHING_DONE_EARLY, "a router reports that nothing was done although a copy may still run")  \
    X(ORDER_IGNORED, "a router sends a client's commands for one key at the same time")            \
    X(READ_UNKNOWN, "a router reports a read as unknown because a write beside it is unknown")     \
    X(RETRY_WITH_NEW_ID, "a router sends a retry with the id of a new request")                    \
    X(CREDIT_IGNORED, "a router sends more requests than the leader accepts")                      \
    X(DELETE_IN_BATCH_UNSEEN, "a read finds a key that the present batch has deleted")             \
    X(INDEX_ROW_KEPT, "the index of expiries keeps rows of keys that no longer expire")            \
    X(INDEX_VERSION_WRONG, "the index of expiries has another version than the key")               \
    X(INDEX_ROW_MISSING, "one node does not write the index of expiries")                          \
    X(APPEND_REFUSED, "a third of the APPENDs is refused as too large")                            \
    X(APPEND_DROPS_TTL, "APPEND removes the time to live of a key")                                \
    X(GAP_NOT_ZERO, "the gap before an offset beyond the end of a value is not filled with zeros") \
    X(ABSENT_BUT_STORED, "a key that has expired but is still stored counts as present")           \
    X(TTL_LOST, "every fifth PUT stores its value without the time to live")                       \
    X(EXPIRING_PUT_SKIPPED, "every fifth PUT with a time to live is not done")                     \
    X(VALUE_OF_EXPIRING_WRONG, "every fifth PUT to a key that expires keeps the old value")        \
    X(TTL_TOO_LONG, "keys live twice as long as their time to live")                               \
    X(FASTEST_CLOCK, "a group follows the fastest clock of its nodes instead of the median")       \
    X(SLOWER_OF_TWO_CLOCKS, "a node that hears only two clocks follows the slower one")            \
    X(EXPIRY_WITHOUT_TIME, "a leader sets expiries while its node does not know the time")         \
    X(DEPOSED_SAYS_NOT_LEADER,                                                                     \
      "a deposed leader answers that it has not proposed a request, but it has")                   \
    X(LIBRARY_UNKNOWN_DENIED, "libtorc reports an unknown outcome as one that did not happen")     \
    X(STALE_AGE_IGNORED, "a stale read is answered from a state of any age")                       \
    X(CHECK_IGNORED, "a request runs although one of its CHECKs fails")                            \
    X(LAST_TIME_EARLY, "the last time of a request leaves it a fiftieth of its time")              \
    X(DEADLINE_EARLY, "a router gives a request up after a fiftieth of its time")                  \
    X(RESTAMPED, "each copy of a request has a last time of its own")                              \
    X(SCAN_BOUND_OF_LAST, "SCAN goes on from the position of the group with the last vnode")       \
    X(STALLED_NOT_READ, "a router stops reading from a client that does not read its replies")     \
    X(WINDOW_OF_FORMER_LIFE, "messages of a restarted sender are checked against its old numbers") \
    X(TXN_ABORT_SAID_EARLY, "a leader reports an attempt as aborted while its commit is proposed") \
    X(TXN_LOCKS_UNSEEN, "requests run on keys that a transaction has locked")                      \
    X(TXN_READS_UNLOCKED, "reads do not wait for keys that a transaction has locked")              \
    X(TXN_NOT_RECOVERED, "a new leader does not finish committed transactions")                    \
    X(TXN_FORGOTTEN_EARLY, "a committed transaction is forgotten before the other groups have it") \
    X(TXN_UNRECORDED, "a committed transaction leaves no record of its request")                   \
    X(TXN_HALF, "a commit leaves out the last prepared change")                                    \
    X(TXN_ROOM_UNHEARD, "a transaction that waits for room in the log is not told of any")         \
    X(LOCKED_EXPIRY_DUE,                                                                           \
      "the leader wakes at once, again and again, for an expired key that is locked")              \
    X(DELETES_REFUSED, "deletes are refused too while disks are nearly full")                      \
    X(MOVE_ACTIVATED_GUESSED,                                                                      \
      "a copy of a vnode that is no longer under way is reported as activated")                    \
    X(MOVE_OLD_COPY_UNANSWERED,                                                                    \
      "a group does not answer about a copy of a vnode once it has seen a newer one")              \
    X(MOVE_OLD_ANSWER_COUNTS,                                                                      \
      "an answer about an earlier copy of a vnode counts for the present one")                     \
    X(MOVE_CLEANED_EARLY, "the source deletes a vnode as soon as it is sealed")                    \
    X(MOVE_OPEN_UNNAMED, "keys that are written at the end of a copy are not sent")                \
    X(MOVE_LOCK_SEALED, "a vnode is sealed while a transaction holds a lock in it")                \
    X(MOVE_ROW_LOST, "a copy leaves out the first row of a vnode")                                 \
    X(MOVE_RECORDS_LEFT, "records of requests do not move with their vnode")                       \
    X(MOVE_ON_REMAINS, "a copy of a vnode begins on top of the rows that an earlier one has left") \
    X(MOVE_CLOCK_LEFT, "the new owner of a vnode does not continue from the clock of the old one") \
    X(MOVE_CHANGE_FORGOTTEN,                                                                       \
      "a key that is written again while its last value is on the way is not sent again")          \
    X(MOVE_REFUSED_EARLY, "a copy is reported as refused before the log says so")                  \
    X(MOVE_SEALED_AMID_WRITES, "a vnode is sealed while writes are in flight")                     \
    X(MOVE_SEALED_SERVES, "a group reads and writes a vnode that it has given away")               \
    X(MOVE_COPIES_ALIKE, "copies that two leaders make for the same order are taken for one")      \
    X(MOVE_FINALS_MIXED, "rows that two leaders send after a seal are counted together")           \
    X(MOVE_REFUSED_EPOCH_KEPT,                                                                     \
      "a group that takes a refused vnode back owns it at the epoch before")                       \
    X(MOVE_OLD_OWNER_TAKEN, "a router replaces the owner of a vnode by an earlier one")            \
    X(MOVE_ANSWERS_FORGOTTEN,                                                                      \
      "a router that gets a map forgets which vnodes have moved since it was made")                \
    X(MOVE_TTL_LEFT, "keys lose their time to live when their vnode moves")                        \
    X(MOVE_EPOCH_FORGOTTEN, "a group forgets that it owned a vnode when the last row is deleted")  \
    X(SUM_KEEPS_OLD_ROW, "a write does not take the row that it replaces out of the sum")          \
    X(COPY_ITERATION_SKIPS, "the iteration of a move skips rows and reports no error")             \
    X(SNAPSHOT_ITERATION_SKIPS, "the iteration of a snapshot skips rows and reports no error")     \
    X(SNAPSHOT_WITHOUT_VIEW, "a snapshot has rows that were written after its slot")               \
    X(SNAPSHOT_WITHOUT_RECORDS, "a snapshot lacks the records of requests")                        \
    X(SNAPSHOT_WITHOUT_LOCKS, "a snapshot lacks prepared transactions and their locks")            \
    X(SNAPSHOT_WITHOUT_EXPIRY, "a snapshot lacks the expiry index")                                \
    X(SNAPSHOT_WITHOUT_MEMBERS, "a replica does not store the members of its snapshot")            \
    X(SNAPSHOT_UNMARKED, "a replica overwrites its state without marking it")                      \
    X(SNAPSHOT_HALF_IS_WHOLE, "a start takes half an installation for a whole one")                \
    X(SNAPSHOT_OLD_ROWS_KEPT, "a replica keeps old rows that its snapshot does not have")          \
    X(SNAPSHOT_GAP_TAKEN, "a replica writes a chunk although the one before it is lost")           \
    X(SNAPSHOT_UNFLUSHED, "a replica relies on a snapshot before it is flushed")                   \
    X(SNAPSHOT_OLD_LOG_SERVED, "a replica teaches entries from below its snapshot")                \
    X(TRIM_BY_OWN_STATE, "a large log drops entries that no majority has")                         \
    X(MEMBERS_UNSTORED, "a replica applies a change of members without storing it")                \
    X(MEMBERS_OF_OLD_MAP, "a leader changes the members by an outdated map")                       \
    X(JOINT_ENDS_UNPROVEN, "a swap is finished before the new voter's log has stored it")          \
    X(MEMBERS_FROM_BIRTH, "a new replica takes the members in the map for the first ones")         \
    X(MEMBER_DELETED_EARLY, "a node deletes a replica that its group has not removed")             \
    X(SUCCESSOR_ON_OLD_ROWS, "a successor is built before the deletion of old rows is flushed")    \
    X(HOSTS_UNCOUNTED, "planners do not count the replicas of a group on a host")                  \
    X(ZONES_UNCOUNTED, "planners do not count the replicas of a group in a zone")                  \
    X(REPAIR_ANYWHERE, "a repair takes a node without regard to hosts and zones")                  \
    X(JOINT_SKIPPED, "a successor is promoted beside its predecessor, without a swap")             \
    X(JOINT_IGNORES_PLACES, "a successor replaces a voter of another host or zone")                \
    X(HEIR_TAKES_ALL, "a node that replaces another one gets replicas that do not fit there")      \
    X(RECOVER_NOTE_FORGOTTEN, "a node forgets the note of its fence when it starts")               \
    X(RECOVER_RETIRED_FORGOTTEN, "a lost node forgets that it has retired")                        \
    X(RECOVER_FORCE_UNFLUSHED, "a replica counts as forced before its state is flushed")           \
    X(RECOVER_TIME_UNREPORTED, "a forced shard does not report its time")                          \
    X(RECOVER_MOVES_GO_ON, "vnodes move while their leaders hold")                                 \
    X(RECOVER_UNACKNOWLEDGED, "a shard that lost its PREPARE ignores the commit")                  \
    X(RECOVER_UNDRAINED, "a shard reports while it has prepared attempts")                         \
    X(RECOVER_SERVES_EARLY, "a forced shard serves before its entry RECOVER")                      \
    X(RECOVER_OLDER_UNLISTED, "a vnode that goes back to an earlier owner is not listed")          \
    X(RECOVER_LIST_IN_TOOL, "a run does not know which vnodes an earlier run has listed")          \
    X(RECOVER_CLAIM_STAYS, "a shard keeps a vnode that another one has won")                       \
    X(RECOVER_TABLES_DIFFER, "each shard keeps its table of databases")                            \
    X(SWAP_NOT_MOVED, "a group ignores the table of databases in a vnode that it gets")            \
    X(SWAP_LOCKS_NOTHING, "requests run while a swap of databases is prepared")                    \
    X(SWAP_BETWEEN_PARTS, "a transaction commits with parts from before and after a swap")         \
    X(RESERVED_FOR_EVER, "a reservation does not end by itself")                                   \
    X(WALK_PASSES_PREPARED, "a walk does not wait for transactions that were prepared")            \
    X(PATTERN_LETS_WRITE, "the lock of a pattern lets others write the matching keys")             \
    X(PATTERN_SHARED, "two transactions lock the same pattern at once")                            \
    X(PATTERN_LETS_EXPIRE, "keys expire while their pattern is locked")                            \
    X(PATTERN_LOSS_UNSEEN, "a transaction keeps what it has listed under a lock that it lost")     \
    X(READ_UNCONFIRMED, "a read over several groups ends after its first round")                   \
    X(SETTLED_IS_PLAIN_CLOCK, "a group names its clock as settled although keys are locked")       \
    X(SETTLED_OVER_ARRIVAL, "a settled clock still counts after a vnode has arrived")              \
    X(SETTLED_HEARD_LATE, "a read uses a settled clock from after its instant")                    \
    X(READ_CONFIRMS_ONE_GROUP, "a read over several groups compares only the first one")           \
    X(COMMIT_CHECKS_WRITTEN_ONLY, "a script's commit checks only the keys that it writes")         \
    X(COMMIT_SKIPS_ABSENT, "a script's commit does not check keys that were absent")               \
    X(COMMIT_SKIPS_DELETES, "a script's commit lacks its deletions")                               \
    X(COMMIT_LOSES_EXPIRY, "a script's commit writes values without their expiries")               \
    X(READ_ONLY_UNCHECKED, "a script that only reads does not check its keys again")               \
    X(OWN_WRITE_UNSEEN, "a script does not see that it has deleted a key")                         \
    X(RERUN_KEEPS_REPLY, "a script that runs again keeps the reply of its first run")              \
    X(RERUN_AFTER_UNKNOWN, "transactions run again after an unknown outcome")                      \
    X(WATCH_UNCHECKED, "an EXEC that nodes run does not check the watched keys")                   \
    X(WATCH_IGNORES_BATCH, "an EXEC misses writes of earlier transactions of its batch")           \
    X(WATCH_NOT_COMMITTED, "an EXEC that the router runs does not commit on its watched keys")     \
    X(WATCH_ABSENT_BY_STATE, "a watched key may be written and deleted again")                     \
    X(WATCH_IGNORES_SWAPS, "an EXEC misses that its database was swapped there and back")          \
    X(DELETED_KEY_FORGOTTEN, "a group does not remember which key it has deleted")                 \
    X(SECOND_READ_TRUSTED, "a script takes a value of another version than it has checked")        \
    X(RANGES_MIX_VERSIONS, "a script takes further bytes of a string from a newer version")        \
    X(RANGES_READ_OVER_CHANGES,                                                                    \
      "bytes that a transaction reads replace those that it has written")                          \
    X(OVERDUE_KEY_SHARED, "a transaction locks a key that only another lock keeps from expiring")  \
    X(FILTER_MISSES_INDEX, "the rows of the expiry index do not enter the filter of new keys")     \
    X(NEEDED_DELETE_DROPPED, "gathered writes leave out the delete of a stored row")               \
    X(FILTER_KEEPS_COVER, "the filter of new keys forgets its keys, but not their ranges")         \
    X(FETCH_MISSES_WRITE, "a row that comes from the disk replaces one that was written since")    \
    X(CONNECTION_UNCLAIMED, "transactions of one connection run side by side")                     \
    X(CUT_MAKES_NO_GARBAGE, "pages that a command cuts off unread stay for ever")                  \
    X(SCORE_NOT_INDEXED, "a new score stays out of the second tree of its sorted set")             \
    X(SET_LEAKS_PAGES, "a SET over a collection leaves its pages behind")                          \
    X(EXPIRED_TREE_LEAKS, "the pages of an expired collection stay for ever")                      \
    X(TREE_ID_REUSED, "a collection that replaces another takes its id")                           \
    X(SEED_OF_REPLICA, "each replica draws other members for SPOP")                                \
    X(FETCH_MIXES_VERSIONS, "a router joins pages of two versions of a collection")                \
    X(MOVE_SKIPS_PAGES, "the copy of a vnode lacks the pages of its collections")                  \
    X(PAGE_NOT_REPORTED, "a page that is written during the copy of its vnode is not sent again")  \
    X(PREPARE_WRITES_PAGES, "a prepared transaction writes its pages before it is decided")        \
    X(STORE_LOSES_GARBAGE, "a commit does not name the pages that its transaction has cut off")    \
    X(LISTEN_IGNORES_VERSION, "a router wakes its clients only when a leader says so")             \
    X(STAGE_COMMIT_UNCHECKED, "a long transaction commits although one of its stages has ended")   \
    X(STAGE_ENDS_PREPARED, "a leader aborts a stage whose commit is prepared")                     \
    X(STAGE_RELEASES_EARLY, "a collection can be read after its first part")                       \
    X(STAGE_LOCKS_FORGOTTEN, "a restart forgets the locks of parts")                               \
    X(STAGE_IGNORES_SWAPS, "a long transaction commits over a swap of databases")                  \
    X(STAGE_VNODE_SEALED, "a vnode is sealed while a part has locked one of its keys")             \
    X(STAGE_NEVER_ABANDONED, "the stages of a router that has died stay for ever")                 \
    X(STAGE_GARBAGE_FIRST, "the garbage of a collection is written before its pages")              \
    X(WALK_PASSES_STAGES, "a walk does not wait for the parts of a committed transaction")         \
    X(BACKUP_CUTS_ROUND, "a node takes a view while it has a part of a round")                     \
    X(BACKUP_CUTS_STAGES, "a backup holds a shard that has made only some parts of a commit")      \
    X(LONG_STRING_ONE_BLOCK, "a write counts all its ones in its last block")                      \
    X(LONG_STRING_LOSES_EXPIRY, "a string that becomes long loses its expiry")                     \
    X(SPLIT_KEEPS_COUNT, "the reference to a page that was split keeps its count")                 \
    X(CURSOR_AMID_HASH, "a step of a scan ends between two names with the same hash")              \
    X(COMMIT_MAKES_GARBAGE, "a commit discards the pages of each head that it writes to")          \
    X(GUESS_COMMITTED, "a run that has guessed keys commits without checking them")                \
    X(NULL_WITHOUT_TRY, "a blocking command replies null although no try has got an answer")       \
    X(HEAD_KEEPS_VERSION, "a write of pages keeps the version of their head")                      \
    X(MISS_TAKES_TICK, "an entry that lacks a row moves the clock before it runs again")           \
    X(CACHED_ROWS_FREE, "an entry counts no work for its reads if all its rows were cached")       \
    X(NULL_AMID_POP, "a blocking command times out while its pop is under way")                    \
    X(REPORT_GAP_IGNORED, "a router does not notice that it has missed a report")                  \
    X(NEW_LEADER_TRUSTED, "the answer to a SUBSCRIBE always continues the chain")                  \
    X(NEW_CHAIN_UNTOLD, "tracking clients do not hear that a new chain has begun")                 \
    X(SILENCE_UNTOLD, "tracking clients do not hear that a group is silent")                       \
    X(PREPARE_UNREPORTED, "a leader does not report the keys of transactions")                     \
    X(VNODE_UNREPORTED, "a leader does not report that a vnode has left")                          \
    X(CACHE_OUTLIVES_CHAIN, "a new chain vouches for what was read before it")                     \
    X(CACHE_IGNORES_AGE, "the cache answers although it has heard nothing for long")               \
    X(OLD_MISS_SHARED, "a read joins a miss that is older than its bound")                         \
    X(MISS_OUTLIVES_CHANGE, "the cache keeps an answer although its key was reported meanwhile")   \
    X(ANY_STATE_CACHED, "the cache takes the answer of a replica that is behind the reports")      \
    X(OWN_WRITE_CACHED, "the cache waits for the report of the router's own write")                \
    X(PIPELINE_OVERTAKES, "in the strict order, commands on different keys run side by side")      \
    X(WRITE_PASSES_MISS, "a write overtakes an earlier miss of its connection")                    \
    X(HIT_PASSES_WRITE, "the cache answers while the connection's write is under way")             \
    X(INVALIDATION_OVERTAKES, "an invalidation comes only before the reply that it outdates")      \
    X(SCRIPT_TRACKS_LATE, "a script tracks a key only from its call on")                           \
    X(QUEUED_ENTRY_REPEATED, "a replica sends or asks for entries that are still queued")          \
    X(QUEUED_LEADER_DEPOSED, "a follower takes a leader behind a queue for dead")                  \
    X(QUEUED_REQUEST_REPEATED, "a router repeats a request that is still queued")                  \
    X(QUEUED_PART_REPEATED, "a coordinator repeats a PREPARE that is still queued")                \
    X(QUEUED_CHUNK_REPEATED, "a mover repeats chunks that are still queued")                       \
    X(DATABASE_IGNORED, "commands in a transaction use database 0")                                \
    X(CONFIRM_BY_NODE, "a router counts each node that has promised no higher generation")         \
    X(CONFIRM_MAP_VOTERS, "a claim names the voters of the map")                                   \
    X(CONFIRM_BEFORE_BARRIER, "a new leader answers with a claim before its barrier is applied")   \
    X(CONFIRM_EARLY_QUESTION, "the answer to a question from before a read confirms the read")     \
    X(FIELD_EXPIRED_SEEN, "a lookup finds an expired field until it is removed")                   \
    X(FIELD_EXPIRED_COUNTED, "HLEN counts expired fields until they are removed")                  \
    X(FIELD_KEEPS_EXPIRY, "HSET leaves a field the expiry that is still to come")                  \
    X(FIELD_CLOCK_NOT_MOVED, "a read shows a field that has expired by the leader's stamp")        \
    X(FIELD_REMOVED_EARLY, "a removal takes the first field that has not expired too")             \
    X(FIELD_COMMIT_UNTIMED, "a transaction commits although a field that it saw has expired")      \
    X(FIELD_NOT_INDEXED, "a hash that a vnode brings has no index row for its fields")             \
    X(CONFIRM_AMNESIAC, "a replica that lost its log confirms reads")                              \
    X(HISTORY_NO_HOLD, "a node goes on applying after it has taken its view of a point")           \
    X(HISTORY_LAPSED_HOLD_COUNTS, "a cut counts although a node's hold has run out")               \
    X(HISTORY_NO_OVERLAY, "a point lacks changes that are committed but not yet applied")          \
    X(HISTORY_OWNERS_JOURNAL_ONLY, "a recorder takes a vnode's names only from its present owner") \
    X(HISTORY_OVERFLOW_IGNORED, "a moved vnode has no gap when its old owner's journal overflows") \
    X(HISTORY_NO_GAP_AFTER_RECOVER, "a history goes on over a recovery without new images")        \
    X(HISTORY_JOURNAL_MISSES_WRITE, "the key journal does not note deletions")                     \
    X(ORDER_CANCEL_KEEPS_SHARDS, "a cancel does not restore the number of shards")                 \
    X(ORDER_NOT_EXCLUSIVE, "other commands change shards and vnodes beside an order")              \
    X(ORDER_STALE_STEP, "the map takes a step that was planned before a cancel")                   \
    X(ORDER_IGNORES_DEAD, "an order keeps waiting for nodes that were declared dead")              \
    X(OLD_LOGS_UNMARKED_VOTES, "a node votes before its old data is marked with a served level")   \
    X(OLD_LOGS_MAP_SERVES, "a node serves with a map of an old level")                             \
    X(OLD_LOGS_SWEEP_KEEPS_ROWS, "the sweep keeps the outdated rows of the index of expiries")     \
    X(OLD_LOGS_DATABASES_UNCOUNTED, "the keys of old levels are not counted by their databases")   \
    X(OVERLOAD_RATE_IGNORED, "a node proposes writes faster than its store takes them")            \
    X(OVERLOAD_FOLLOWER_IGNORED, "a leader does not slow down for a follower's store")             \
    X(OVERLOAD_DELETES_WAIT, "deletes wait behind paced writes")                                   \
    X(OVERLOAD_NO_WINDOW, "a router sends all writes at once, however slow the shard is")          \
    X(OVERLOAD_WINDOW_STAYS, "a router's window never grows again after it has shrunk")            \
    X(OVERLOAD_READS_WAIT, "reads wait in the router behind writes")                               \
    X(OVERLOAD_LATE_SENT, "a router sends a write that has too little time left")                  \
    X(OVERLOAD_LOG_DROPPED, "a leader drops the log that a new replica needs after its copy")      \
    X(PARTIAL_NO_PROXY, "routers and nodes keep sending over a broken link")                       \
    X(PARTIAL_ONE_JUDGE, "the leader of shard 0 alone decides which node is dead")                 \
    X(PARTIAL_CUT_LEADER_STAYS, "a leader that cannot reach a new replica keeps its shard")        \
    X(PARTIAL_STALLS_IGNORED, "a node compares only its usual wait with its peers")                \
    X(PARTIAL_EQUAL_PEER_LEADS, "a node hands its shards to a peer that is no faster")             \
    X(PARTIAL_FAILURES_UNREPORTED, "a router reports no failures of its clients")                  \
    X(PARTIAL_FAILURES_STAY, "a router reports failures for ever")                                 \
    X(PARTIAL_ALWAYS_READY, "a router that serves no shard stays ready")                           \
    X(PARTIAL_ONE_SHARD_UNREADY, "one lost shard makes a router unready")                          \
    X(INDEX_MISSES_WRITES, "new and deleted keys do not change an index of names")                 \
    X(INDEX_AHEAD_OF_FILL, "a write changes an index of names where its fill has not been")        \
    X(INDEX_USED_UNFILLED, "a scan uses an index of names that is not filled yet")                 \
    X(INDEX_FILL_SPLITS_TOKEN, "the fill of an index stops between keys with the same token")      \
    X(INDEX_REMOVAL_NEVER_RETURNS, "the removal of an index forgets one with a lower number")      \
    X(ROUND_SKIPS_EARLIER, "a shard runs a round before the earlier ones of its list")             \
    X(ROUND_SHARES_ANY_LOCK, "a round's part shares a key with a part of another ordering shard")  \
    X(ROUND_CUTS_ONE, "the commands behind a refused one stay in their round")                     \
    X(ROUND_PASSED_BY_LATE, "a request passes the parts that had its key when it came")            \
    X(ROUND_PASSED_BY_MANY, "a request on several keys passes the parts that came after it")       \
    X(ROUND_REFUSAL_UNLOGGED, "a part is dropped although its round can still get a place")        \
    X(ROUND_FORGOTTEN_EARLY, "a round leaves the list although a shard has not run it")            \
    X(HOME_IGNORES_RECALL, "a home commits transactions that their router has recalled")           \
    X(HOME_DROPS_REPLIES, "a reply row keeps only the replies of the last handover")               \
    X(HOME_HIDES_DOUBT, "a home gives transactions back although their commit may have run")       \
    X(HOME_SKIPS_GUEST, "a home runs the transactions behind one that it gives back")              \
    X(HOME_TAKES_ANY_USER, "a home runs a transaction without knowing its user's present rules")   \
    X(HOME_TAKES_OLD_HANDOVER, "a home runs a handover that has waited through a stall")           \
    X(RECALL_IGNORES_REPLIES, "a router runs recalled transactions that have taken effect")        \
    X(TICKET_NOT_AWAITED, "a commit with messages does not wait for its ticket")                   \
    X(TICKET_LOSS_UNTOLD, "subscribers stay although a publisher with a ticket has fallen silent") \
    X(ROLL_CALL_SKIPPED, "the sequencer does not wait for the nodes in a roll call")               \
    X(LATE_COMMIT_UNTOLD, "subscribers stay although a commit has outlived its ticket")            \
    X(MESSAGE_NOT_AWAITED, "a PUBLISH replies before the sequencer has its message")               \
    X(MESSAGE_GAP_IGNORED, "a router delivers messages although earlier ones were lost")           \
    X(SUBSCRIBER_OUTLIVES_SESSION, "subscribers stay when their router's session has ended")       \
    X(SUBSCRIBE_IGNORES_LEASES, "a subscription is confirmed while a router may leave it out")     \
    X(SEQUENCER_KEEPS_STATE, "the next leader of shard 0 gets no sessions from the sequencer")     \
    X(EXPIRY_LEFT_TO_SUCCESSOR, "a node publishes no expiry once it has ceased to lead")           \
    X(STANDBY_LATE_LOAD_COUNTS, "a shard applies the LOAD of an earlier loader")                   \
    X(STANDBY_REMOVES_EXPIRED, "a standby removes expired keys by itself")                         \
    X(STANDBY_PROMOTED_MID_LOAD, "a standby is promoted before it has reached its target")         \
    X(STANDBY_ID_REUSED, "a standby is promoted before its clocks have passed the point's")        \
    X(STANDBY_VERSION_REUSED, "a loaded row keeps the version that it has in the source")

enum torc_mutant {
    TORC_MUTANT_NONE = 0,
#define TORC_MUTANT_ENUM(name, text) TORC_MUTANT_##name,
    TORC_MUTANT_LIST(TORC_MUTANT_ENUM)
#undef TORC_MUTANT_ENUM
        TORC_MUTANT_COUNT,
};

#ifdef TORC_MUTANTS
extern enum torc_mutant torc_mutant;
#define TORC_MUTANT(name) (torc_mutant == TORC_MUTANT_##name)
#else
#define TORC_MUTANT(name) false
#endif

#endif /* TORC_LIB_BASE_MUTANT_H */
