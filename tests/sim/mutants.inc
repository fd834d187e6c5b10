/*
 * Each row: a planted bug, the checkers that may notice it, which tests search for it, and the
 * options of the simulator for that search (docs/change/simulator.md#searches).
 *
 * `--seed N` chooses a cluster, a load and kinds of fault in which the bug is likely. The search tries several schedules
 * of that seed, so it does not depend on one lucky run.
 *
 * A bug does not count as caught if another checker, an assertion or a time limit ends the run:
 * that checker's subject is another. NULL instead of checkers: here the bug changes nothing that
 * can be seen, and it runs only if the command line names it.
 *
 * A write that is lost or executed twice shows in sums, words, answers and histories, so these
 * checkers have one name here: EFFECTS.
 */
#define EFFECTS "effects answers counters words linearizability"
#define VALUES  "chosen ballots agreement " EFFECTS
#define READS   "reads linearizability"
#define MOVED   "handover ownership own expiry liveness " EFFECTS

/* Consensus. */
{"PROMISE_BEFORE_DURABLE", "durable promises", IN_ALL, ""},
{"ACCEPT_BEFORE_DURABLE", "durable promises chosen", IN_LONG, ""},
{"OWN_ACCEPT_EARLY", "chosen durable", IN_ALL, ""},
{"PREPARE_BEFORE_DURABLE", "durable promises ballots", IN_LONG, ""},
{"BALLOT_REUSED", "durable promises ballots", IN_LONG, ""},
{"ACCEPT_KEEPS_PROMISE", "promises durable " VALUES, IN_ALL, ""},
{"OLD_ACCEPT_TAKEN", "promises " VALUES, IN_LONG, "--seed 20"},
{"LOWEST_BALLOT", VALUES, NEVER, ""},
{"ADOPTS_NOTHING", VALUES, IN_ALL, ""},
{"PROMISE_FORGETS_CHOSEN", "durable " VALUES, IN_LONG, "--seed 8"},
{"ACK_CONTIGUOUS", "durable " VALUES, IN_LONG, ""},
{"CHOSEN_BLIND", VALUES, IN_LONG, "--seed 40"},
{"LEARNED_UNLOGGED", "durable recovery " VALUES, IN_LONG, ""},
{"APPLIED_UNLOGGED", "durable recovery " VALUES, IN_LONG, ""},
{"OLD_REPLIES_COUNTED", "durable " VALUES, NEVER, ""},
{"QUORUM_OFF_BY_ONE", VALUES, IN_LONG, ""},
{"APPLY_OUT_OF_ORDER", VALUES, IN_LONG, ""},
{"NO_BARRIER_RULE", VALUES, NEVER, ""},
{"READ_WITHOUT_ROUND", READS, IN_ALL, "--seconds 6 --faults singled,deposed,pauses --nodes 3 --replicas 3 --groups 1 --routers 2"},
{"READ_ROUND_REUSED", READS, IN_LONG, "--seed 131"},
{"READ_BEFORE_BARRIER", READS, NEVER, ""},
{"READ_BEFORE_APPLIED", READS, NEVER, ""},
{"LEASE_FROM_ANSWER", "lease " READS, NEVER, ""},
{"LEASE_GRANT_FORGOTTEN", "lease " READS, NEVER, ""},
{"LEASE_FORGOTTEN_AT_BOOT", "lease " READS, NEVER, ""},
{"LEASE_SURVIVES_TRANSFER", "lease " READS, IN_ALL, "--seed 56"},
{"AMNESIAC_VOTES", "promises amnesiac", NEVER, ""},
{"LEADER_HEARD_FOREVER", "liveness", IN_ALL, "--seed 252"},
{"PROMISE_ONE_TOO_FAR", "durable " VALUES, NEVER, ""},
{"PROMISE_PART_COUNTS", "durable " VALUES, NEVER, ""},
{"LEASE_BACK_AFTER_TRANSFER", "lease " READS, NEVER, ""},
{"FLOOR_WITHOUT_SILENT", "durable trimming agreement liveness", IN_LONG, ""},

/* This bug shows only if one router asks a deposed leader while another router knows the new
 * one. 1,000 seeds do not have that. */
{"FRESH_WITHOUT_ROUND", NULL, NEVER, ""},

/* The log, and recovery from it. */
{"SYNC_SKIPPED", "durable recovery log", IN_LONG, ""},
{"SUPERBLOCK_UNSYNCED", "recovery log", IN_ALL, "--seed 7"},
{"NAMES_UNSYNCED", "recovery log", IN_LONG, ""},
{"RECOVERY_UNSYNCED", "durable recovery log", IN_LONG, "--seed 6"},
{"STAMP_UNCHECKED", "recovery log", IN_LONG, "--seed 12"},
{"HASH_UNCHECKED", "recovery log", NEVER, ""},
{"ROT_IS_TORN", "recovery log", NEVER, ""},
{"RECYCLED_UNCOPIED", "recovery promises", NEVER, ""},
{"OLDEST_RECORD_COUNTS", "recovery " VALUES, IN_LONG, ""},
{"PROMISE_LOST_AT_RECOVERY", "recovery promises", IN_LONG, "--seed 12"},
{"TRIM_BEFORE_FLUSH", "recovery trimming agreement chosen", IN_LONG, "--seed 47"},

/* Lives of nodes, and the cluster map. */
{"INCARNATION_REUSED", "ballots delivery", IN_ALL, ""},
{"NO_GREETING", "amnesiac durable promises", IN_ALL, "--seed 6"},
{"LINEAGE_UNCHECKED", "amnesiac", IN_LONG, ""},
{"SEEN_FORGOTTEN", "amnesiac", NEVER, ""},
{"USED_REPLICA_BUILT", "durable promises amnesiac", NEVER, ""},
{"SECOND_CLUSTER", "agreement birth map", IN_ALL, ""},
{"REPEATED_TAKEN", "delivery", IN_ALL, ""},
{"FORMER_LIFE_TAKEN", "delivery", IN_LONG, ""},
{"GREETING_REFUSED", "amnesiac durable promises", IN_LONG, "--seed 40"},
{"WINDOW_OF_FORMER_LIFE", "delivery liveness", IN_LONG, "--seed 90"},
{"OLD_MAP_TAKEN", "map", NEVER, ""},
{"ROUTER_OLD_MAP", "map", IN_ALL, "--seed 12"},

/* The state. */
{"REFUSED_BATCH_FORGOTTEN", "agreement " EFFECTS, IN_LONG, "--seed 5"},
{"APPLIED_APART", "recovery agreement " EFFECTS, IN_LONG, "--seed 8"},
{"LOCAL_CLOCK", "agreement expiry", IN_LONG, ""},
{"VERSION_SHARED", "linearizability effects", NEVER, ""},
{"EXPIRED_SEEN", "expiry linearizability", IN_ALL, "--seed 5"},
{"EXPIRED_SEEN_HERE", "agreement expiry linearizability", IN_LONG, ""},
{"CLOCK_NOT_MOVED", "expiry linearizability", IN_LONG, "--seed 12"},
{"REMOVAL_BLIND", "expiry linearizability", NEVER, ""},
{"RECORD_BY_SESSION", "expiry " EFFECTS, IN_LONG, "--seed 44"},
{"RECORD_NOT_ASKED", EFFECTS, IN_ALL, "--seed 72"},
{"RECORDS_NOT_LOADED", "agreement " EFFECTS, IN_LONG, ""},
{"REFUSAL_UNRECORDED", EFFECTS, IN_LONG, "--seed 69"},
{"LAST_TIME_UNCHECKED", EFFECTS, IN_LONG, "--seed 72"},
{"DELETE_IN_BATCH_UNSEEN", "agreement " EFFECTS, IN_LONG, "--seed 13"},
{"INDEX_ROW_MISSING", "agreement sums", IN_LONG, "--seed 15"},
{"INDEX_VERSION_WRONG", "agreement liveness", IN_LONG, ""},
{"APPEND_REFUSED", "linearizability", NEVER, ""},
{"TTL_TOO_LONG", "expiry", IN_LONG, "--seed 6"},
{"APPEND_DROPS_TTL", "own", IN_ALL, "--seed 72"},
{"GAP_NOT_ZERO", "own", IN_LONG, "--seed 7"},
{"ABSENT_BUT_STORED", "own", NEVER, ""},
{"TTL_LOST", "expiry", IN_LONG, "--seed 5"},
{"EXPIRING_PUT_SKIPPED", "expiry", IN_LONG, "--seed 7"},
{"VALUE_OF_EXPIRING_WRONG", "expiry", IN_LONG, "--seed 5"},
{"FASTEST_CLOCK", "clock expiry linearizability", IN_ALL, "--seed 48"},
{"SLOWER_OF_TWO_CLOCKS", "clock", NEVER, ""},
{"EXPIRY_WITHOUT_TIME", "clock", NEVER, ""},

/* The work and memory of entries and turns. */
{"ENTRY_NEVER_FULL", "work", IN_ALL, "--seed 94"},
{"TURN_NEVER_FULL", "work", IN_LONG, "--seed 10"},
{"DRAFT_ALWAYS_GROWS", "work", IN_LONG, "--seed 40"},

/* Answers of leaders, and what routers make of them. */
{"FOLLOWER_READS", READS, IN_LONG, "--seed 193"},
{"OUTCOME_TO_WRONG_ROUTE", "routes answers", IN_ALL, ""},
{"DEPOSED_SAYS_NOT_LEADER", EFFECTS, NEVER, ""},
{"NOTHING_DONE_EARLY", EFFECTS, IN_LONG, "--seed 15"},
{"ORDER_IGNORED", "order", IN_ALL, "--seed 15"},
{"REQUEST_TWICE", "delivery " EFFECTS, IN_LONG, ""},
{"READ_UNKNOWN", "resp answers", NEVER, "--seed 123"},
{"LIBRARY_UNKNOWN_DENIED", EFFECTS, IN_LONG, "--seed 34"},
{"STALE_AGE_IGNORED", "own", NEVER, ""},
{"CHECK_IGNORED", "own", IN_LONG, ""},
{"LAST_TIME_EARLY", "deadline", IN_ALL, "--seed 6"},
{"DEADLINE_EARLY", "deadline", IN_LONG, ""},
{"RESTAMPED", EFFECTS, NEVER, ""},
{"SCAN_BOUND_OF_LAST", "scan", IN_ALL, "--seconds 2 --faults none --groups 3"},
{"STALLED_NOT_READ", "liveness", NEVER, ""},
{"RETRY_WITH_NEW_ID", EFFECTS, IN_LONG, ""},
{"CREDIT_IGNORED", "credit", IN_ALL, "--seed 6"},

/* Transactions over several groups. */
{"TXN_ABORT_SAID_EARLY", "own assertion liveness " EFFECTS, NEVER, ""},
{"TXN_LOCKS_UNSEEN", "own " EFFECTS, NEVER, ""},
{"TXN_READS_UNLOCKED", "own " READS, NEVER, ""},
{"TXN_NOT_RECOVERED", "liveness", NEVER, ""},
{"TXN_FORGOTTEN_EARLY", "own liveness " EFFECTS, IN_LONG, "--seed 138"},
{"TXN_UNRECORDED", "own effects " EFFECTS, NEVER, ""},
{"TXN_HALF", "own " EFFECTS, NEVER, ""},
{"TXN_ROOM_UNHEARD", "idle", NEVER, ""},

/* A leader that wakes too late, or without work. */
/* Searches are 10 ms apart, so this one looks idle. tests/unit/shard/machine/txn/txn_test.c notices it. */
{"LOCKED_EXPIRY_DUE", NULL, NEVER, ""},

/* Disks that are nearly full. */
{"DELETES_REFUSED", "room", NEVER, ""},

/* Vnodes that move. */
{"MOVE_ACTIVATED_GUESSED", MOVED, IN_ALL, "--seed 47"},
{"MOVE_OLD_COPY_UNANSWERED", MOVED, NEVER, ""},
{"MOVE_OLD_ANSWER_COUNTS", MOVED, NEVER, ""},
{"MOVE_CLEANED_EARLY", MOVED, IN_LONG, ""},
{"MOVE_OPEN_UNNAMED", MOVED, NEVER, ""},
{"MOVE_LOCK_SEALED", MOVED, IN_LONG, "--seed 119"},
{"MOVE_ROW_LOST", "copies", IN_ALL, "--seed 174"},
{"MOVE_RECORDS_LEFT", MOVED, IN_LONG, "--seed 300"},
{"MOVE_ON_REMAINS", MOVED, NEVER, ""},
{"MOVE_CLOCK_LEFT", MOVED, NEVER, ""},
{"MOVE_CHANGE_FORGOTTEN", MOVED, IN_LONG, "--seed 300"},
{"MOVE_REFUSED_EARLY", MOVED, IN_LONG, "--seed 47"},
{"MOVE_SEALED_AMID_WRITES", MOVED, IN_LONG, "--seed 132"},
{"MOVE_SEALED_SERVES", MOVED, IN_LONG, "--seed 28"},
{"MOVE_COPIES_ALIKE", MOVED, NEVER, "--seed 180"},
{"MOVE_FINALS_MIXED", MOVED, IN_LONG, "--seed 47"},
{"MOVE_REFUSED_EPOCH_KEPT", MOVED, IN_LONG, "--seed 62"},
{"MOVE_OLD_OWNER_TAKEN", "map " MOVED, IN_LONG, "--seed 37"},
{"MOVE_ANSWERS_FORGOTTEN", "map " MOVED, IN_LONG, "--seed 47"},
{"MOVE_TTL_LEFT", MOVED, IN_LONG, "--seed 62"},
{"MOVE_EPOCH_FORGOTTEN", MOVED, IN_LONG, ""},

/* Transactions, scripts and databases. */
#define ATOMIC "bank expiring hot model serial skew swaps watch"
{"SWAP_NOT_MOVED", "swaps agreement", NEVER, "--seed 369"},
{"SWAP_LOCKS_NOTHING", ATOMIC, IN_ALL, "--seed 131"},
{"SWAP_BETWEEN_PARTS", ATOMIC, NEVER, ""},
{"FLUSH_PASSES_LOCKS", "flushes", NEVER, ""},
{"FLUSH_MISSES_VNODE", "flushes", NEVER, ""},
{"FLUSHED_ROW_LISTED", "flushes", NEVER, ""},
{"PURGE_NOT_REPEATED", "flushes", NEVER, ""},
{"PURGE_FORGETS_LOCKED", "flushes", NEVER, ""},
{"EXPIRED_KEY_COUNTED", "scan", NEVER, ""},
{"RESERVED_FOR_EVER", "progress liveness", IN_ALL, "--seed 86"},
{"WALK_PASSES_PREPARED", ATOMIC " listing", IN_LONG, "--seed 25"},
{"PATTERN_LETS_WRITE", "listing", IN_ALL, "--workload listing --seconds 3 --faults none --groups 3 --clients 10"},
{"PATTERN_SHARED", "listing", IN_LONG, "--seed 29"},
{"PATTERN_LETS_EXPIRE", "listing", NEVER, ""},
{"PATTERN_LOSS_UNSEEN", "listing", NEVER, ""},
{"READ_UNCONFIRMED", ATOMIC, IN_LONG, "--seed 36"},
{"SETTLED_IS_PLAIN_CLOCK", ATOMIC, NEVER, ""},
{"SETTLED_OVER_ARRIVAL", ATOMIC, NEVER, ""},
{"SETTLED_HEARD_LATE", ATOMIC, NEVER, ""},
{"READ_CONFIRMS_ONE_GROUP", ATOMIC, NEVER, ""},
{"COMMIT_CHECKS_WRITTEN_ONLY", ATOMIC, IN_LONG, ""},
{"COMMIT_SKIPS_ABSENT", ATOMIC, IN_LONG, "--seed 29"},
{"COMMIT_SKIPS_DELETES", ATOMIC, IN_LONG, "--seed 7"},
{"COMMIT_LOSES_EXPIRY", ATOMIC, IN_LONG, "--seed 72"},
{"READ_ONLY_UNCHECKED", ATOMIC, IN_LONG, "--seed 12"},
{"OWN_WRITE_UNSEEN", ATOMIC, IN_LONG, "--seed 10"},
{"RERUN_KEEPS_REPLY", "resp " ATOMIC, IN_ALL, ""},
{"RERUN_AFTER_UNKNOWN", ATOMIC, NEVER, ""},
{"WATCH_UNCHECKED", ATOMIC, IN_LONG, "--seed 7"},
{"WATCH_IGNORES_BATCH", ATOMIC, NEVER, ""},
{"WATCH_NOT_COMMITTED", ATOMIC, IN_LONG, "--seed 60"},
{"WATCH_ABSENT_BY_STATE", ATOMIC, IN_LONG, "--seed 12"},
{"WATCH_IGNORES_SWAPS", "swaps", NEVER, ""},
{"DELETED_KEY_FORGOTTEN", "watch", IN_ALL, "--seed 12"},
{"SECOND_READ_TRUSTED", "swaps", NEVER, ""},
{"RANGES_MIX_VERSIONS", "ranges", NEVER, ""},
{"RANGES_READ_OVER_CHANGES", "ranges", NEVER, ""},
{"OVERDUE_KEY_SHARED", "expiring", NEVER, ""},
{"CONNECTION_UNCLAIMED", ATOMIC, IN_LONG, "--seed 48"},
{"PIPELINE_OVERTAKES", "serial", IN_ALL, "--caches --seed 20"},
{"DATABASE_IGNORED", ATOMIC, IN_LONG, ""},

/* The filter of new keys. */
{"FILTER_MISSES_INDEX", "absent", IN_ALL, ""},
{"NEEDED_DELETE_DROPPED", "absent", IN_LONG, ""},
{"FILTER_KEEPS_COVER", "absent", IN_LONG, ""},

/* Collections. A damaged collection answers an error, which
 * `resp` notices. */
{"FETCH_MISSES_WRITE", "agreement sums reads own expiry " EFFECTS, NEVER, "--collections"},
{"CUT_MAKES_NO_GARBAGE", "pages", IN_ALL, "--collections --seed 12"},
{"SCORE_NOT_INDEXED", "trees types", IN_ALL, "--collections --seed 12"},
{"SET_LEAKS_PAGES", "pages", IN_LONG, "--collections --seed 10"},
{"EXPIRED_TREE_LEAKS", "pages", IN_LONG, "--collections --seed 9"},
{"TREE_ID_REUSED", "pages trees types resp", IN_LONG, "--collections --seed 9"},
{"SEED_OF_REPLICA", "agreement answers", IN_LONG, "--collections"},
{"FETCH_MIXES_VERSIONS", "types queues resp", IN_ALL, "--collections --seed 23"},
{"MOVE_SKIPS_PAGES", "handover copies", IN_ALL, "--collections"},
{"PAGE_NOT_REPORTED", "handover copies", IN_LONG, "--collections"},
{"PREPARE_WRITES_PAGES", "pages trees types resp", IN_LONG, "--collections --seed 7"},
{"STORE_LOSES_GARBAGE", "pages", IN_LONG, "--collections --seed 9"},
{"LISTEN_IGNORES_VERSION", "wakes", IN_ALL, "--collections --seed 7"},
{"FIELD_EXPIRED_SEEN", "types fields expiring", NEVER, "--collections"},
{"FIELD_EXPIRED_COUNTED", "types fields", NEVER, "--collections"},
{"FIELD_KEEPS_EXPIRY", "types", IN_LONG, "--collections"},
{"FIELD_CLOCK_NOT_MOVED", "fields types expiring", NEVER, "--collections"},
{"FIELD_REMOVED_EARLY", "fields", IN_ALL, "--collections --seed 9"},
{"FIELD_COMMIT_UNTIMED", "types fields expiring", NEVER, "--collections"},
{"FIELD_NOT_INDEXED", "agreement removal", IN_LONG, "--collections --seed 15"},

/* Long transactions. */
#define WHOLE "types queues serial bank model swaps walks bulk"
{"STAGE_COMMIT_UNCHECKED", "stages " WHOLE, NEVER, "--collections --long"},
{"STAGE_ENDS_PREPARED", "stages " WHOLE, NEVER, "--collections --long"},
{"STAGE_RELEASES_EARLY", "bulk types queues cursors resp", NEVER, "--collections --long"},
{"STAGE_LOCKS_FORGOTTEN", "agreement " WHOLE, IN_LONG, "--collections --long --seed 41"},
{"STAGE_IGNORES_SWAPS", "swaps", NEVER, "--collections --long"},
{"STAGE_VNODE_SEALED", "stages", IN_ALL, "--collections --long --seed 8"},
{"STAGE_NEVER_ABANDONED", "stages", NEVER, "--collections --long --seed 109"},
{"STAGE_GARBAGE_FIRST", "pages", NEVER, "--collections --long"},
{"WALK_PASSES_STAGES", "walks model", IN_ALL, "--long --workload walks --seconds 2 --faults none --groups 3"},
{"BACKUP_CUTS_STAGES", "backup", IN_ALL, "--collections --long --seed 11"},
{"SPLIT_KEEPS_COUNT", "trees types resp", IN_LONG, "--collections --long --seed 7"},
{"CURSOR_AMID_HASH", "cursors", NEVER, "--collections --long"},
{"COMMIT_MAKES_GARBAGE", "pages resp", IN_LONG, "--collections --long --seed 11"},
{"GUESS_COMMITTED", WHOLE, IN_ALL, "--collections --long --seconds 2 --faults none --clients 10"},
{"NULL_WITHOUT_TRY", "bulk types", NEVER, "--collections --long"},
{"HEAD_KEEPS_VERSION", "pages trees resp " WHOLE, IN_LONG, "--collections --long --seed 13"},
{"MISS_TAKES_TICK", "agreement", IN_LONG, "--collections --long --seed 12"},
{"CACHED_ROWS_FREE", "agreement", IN_LONG, "--collections --long --seed 37"},
{"NULL_AMID_POP", "types queues", NEVER, "--collections --long"},

/* Caches. */
{"REPORT_GAP_IGNORED", "staleness tracking", NEVER, "--caches --seed 139"},
{"NEW_LEADER_TRUSTED", "staleness tracking", IN_LONG, "--caches --seed 6"},
{"NEW_CHAIN_UNTOLD", "tracking", NEVER, "--caches --seed 33"},
{"SILENCE_UNTOLD", NULL, NEVER, "--caches"},
{"PREPARE_UNREPORTED", "staleness tracking", IN_LONG, "--caches --seed 7"},
{"VNODE_UNREPORTED", NULL, NEVER, "--caches"},
{"CACHE_OUTLIVES_CHAIN", "staleness tracking", IN_LONG, "--caches --seed 21"},
{"CACHE_IGNORES_AGE", "staleness tracking", IN_ALL, "--caches"},
{"OLD_MISS_SHARED", NULL, NEVER, "--caches"},
{"MISS_OUTLIVES_CHANGE", "staleness tracking", NEVER, "--caches"},
{"ANY_STATE_CACHED", "staleness tracking", NEVER, "--caches"},
{"OWN_WRITE_CACHED", "staleness", IN_LONG, "--caches --seed 32"},
{"WRITE_PASSES_MISS", "staleness", IN_LONG, "--caches --seed 9"},
{"HIT_PASSES_WRITE", "staleness", IN_LONG, "--caches"},
{"INVALIDATION_OVERTAKES", "tracking", IN_ALL, "--caches --seed 25"},
{"SCRIPT_TRACKS_LATE", NULL, NEVER, "--caches"},

/* Members and snapshots. These come last. */
#define FIRST_OF_REPAIRS "SNAPSHOT_WITHOUT_VIEW"
{"SNAPSHOT_WITHOUT_VIEW", "snapshots agreement sums", IN_ALL, "--zones --seconds 6 --faults repairs,crashes --groups 1"},
{"SNAPSHOT_WITHOUT_RECORDS", "snapshots agreement sums", IN_LONG, ""},
{"SNAPSHOT_WITHOUT_LOCKS", "snapshots agreement sums", IN_LONG, "--seed 31"},
{"SNAPSHOT_WITHOUT_EXPIRY", "snapshots agreement sums", IN_LONG, ""},
{"SUM_KEEPS_OLD_ROW", "sums", IN_ALL, ""},
{"PIECES_OUTLIVE_HEAD", "pieces sums", IN_ALL, "--seed 7"},
{"PIECE_NOT_COMMITTED", "pieces sums " EFFECTS, IN_LONG, "--seed 25"},
{"COPY_ITERATION_SKIPS", "sums", IN_LONG, "--seed 7"},
{"SNAPSHOT_ITERATION_SKIPS", "sums", IN_LONG, ""},
{"SNAPSHOT_UNMARKED", "snapshots agreement", IN_LONG, "--seed 23"},
{"SNAPSHOT_HALF_IS_WHOLE", "snapshots agreement", IN_LONG, "--seed 9"},
{"SNAPSHOT_OLD_ROWS_KEPT", "snapshots agreement", IN_LONG, "--seed 23"},
{"SNAPSHOT_GAP_TAKEN", "snapshots agreement", IN_LONG, "--seed 7"},
{"SNAPSHOT_UNFLUSHED", "snapshots agreement", IN_LONG, ""},
{"INSTALL_FORGETS_ABOVE", "snapshots agreement", IN_LONG, ""},
{"SUCCESSOR_ON_OLD_ROWS", "snapshots agreement", IN_LONG, "--seed 264"},
{"SNAPSHOT_WITHOUT_MEMBERS", "members recovery ballots chosen", IN_ALL, "--zones --seconds 6 --faults repairs,crashes --groups 1"},
{"MEMBERS_UNSTORED", "members recovery ballots chosen", IN_LONG, ""},
{"MEMBERS_OF_OLD_MAP", "members recovery ballots chosen", NEVER, ""},
{"MEMBERS_FROM_BIRTH", "members recovery ballots chosen", IN_LONG, "--seed 87"},
{"INSTALL_KEEPS_MEMBERS", "members recovery ballots chosen", IN_LONG, "--seed 177"},
{"LEARNER_COUNTED", "members ballots chosen durable", IN_LONG, "--seed 24"},
{"CHANGE_AMID_UNCHOSEN", "members ballots chosen durable", IN_LONG, ""},
{"CHANGE_OVER_HOLE", "members ballots chosen durable", IN_LONG, ""},
{"CHANGE_BY_OLD_MEMBERS", "members ballots chosen durable", IN_LONG, "--seed 31"},
{"JOINT_OLD_ONLY", "members ballots chosen durable", IN_LONG, ""},
{"JOINT_NEW_ONLY", "members ballots chosen durable", IN_LONG, ""},
{"JOINT_AS_ONE_SET", "liveness", NEVER, ""},
{"JOINT_FORGOTTEN_AT_BOOT", "members", NEVER, ""},
{"JOINT_ENDS_UNPROVEN", NULL, NEVER, ""},
{"SNAPSHOT_PROVES_LOG", NULL, NEVER, ""},
{"LEASE_SURVIVES_CHANGE", "members ballots chosen durable", IN_LONG, ""},
{"SUCCESSOR_REUSES_ROUNDS", "members ballots chosen durable", IN_LONG, "--seed 24"},
{"SNAPSHOT_OLD_LOG_SERVED", "snapshots", IN_LONG, "--seed 83"},
{"TRIM_BY_OWN_STATE", "trimming", IN_ALL, "--seed 149"},
{"INSTALLING_IS_DURABLE", "durable trimming", IN_LONG, "--seed 7"},
{"FLOOR_WITHOUT_LEARNERS", "durable trimming", IN_LONG, ""},
{"MEMBER_DELETED_EARLY", "ownership", IN_ALL, ""},

/* Hosts and zones. */
{"HOSTS_UNCOUNTED", "spread", IN_ALL, "--zones --seed 10"},
{"ZONES_UNCOUNTED", "spread", NEVER, "--zones"},
{"REPAIR_ANYWHERE", "spread", NEVER, "--zones"},
{"JOINT_SKIPPED", "survival", IN_ALL, "--zones"},
{"JOINT_IGNORES_PLACES", "survival", NEVER, "--zones"},
{"HEIR_TAKES_ALL", "spread", NEVER, "--zones"},

/* A lost majority. */
{"RECOVER_NOTE_FORGOTTEN", "recovery journal ownership map", NEVER, "--recover"},
{"RECOVER_RETIRED_FORGOTTEN", "recover", IN_ALL, "--recover"},
{"RECOVER_FORCE_UNFLUSHED", "recover recovery durable journal", IN_LONG, "--recover --seed 56"},
{"RECOVER_TIME_UNREPORTED", "journal", IN_ALL, "--recover --seconds 1 --clients 10"},
{"RECOVER_MOVES_GO_ON", "ownership handover journal recover", NEVER, "--recover"},
{"RECOVER_UNACKNOWLEDGED", "recover", NEVER, "--recover"},
{"RECOVER_UNDRAINED", "recover journal liveness", NEVER, "--recover"},
{"RECOVER_CLAIM_STAYS", "ownership", NEVER, "--recover"},
{"RECOVER_TABLES_DIFFER", "recover", NEVER, "--recover"},

/* Runs hardly reach these rules. service_recover_test.c and verdict_test.c in tests/unit test them. */
{"RECOVER_SERVES_EARLY", NULL, NEVER, "--recover"},
{"RECOVER_OLDER_UNLISTED", NULL, NEVER, "--recover"},
{"RECOVER_LIST_IN_TOOL", NULL, NEVER, "--recover"},

/* Slow links. */
{"QUEUED_ENTRY_REPEATED", "bandwidth", IN_ALL, "--bandwidth"},
{"QUEUED_LEADER_DEPOSED", "bandwidth", IN_LONG, "--bandwidth"},
{"QUEUED_REQUEST_REPEATED", "bandwidth", IN_LONG, "--bandwidth"},
{"QUEUED_PART_REPEATED", "bandwidth", IN_LONG, "--bandwidth"},
{"QUEUED_CHUNK_REPEATED", "bandwidth", IN_LONG, "--bandwidth --seed 6"},

/* Reads that routers confirm. */
{"CONFIRM_BY_NODE", "confirm " READS, IN_ALL, "--confirm --seed 13"},
{"CONFIRM_MAP_VOTERS", "confirm " READS, IN_LONG, "--confirm --seed 5"},
{"CONFIRM_BEFORE_BARRIER", "confirm " READS, IN_LONG, "--confirm"},
{"CONFIRM_EARLY_QUESTION", "confirm " READS, IN_LONG, "--confirm"},
{"CONFIRM_AMNESIAC", "confirm " READS, IN_LONG, "--confirm"},

/* A history. */
{"HISTORY_NO_HOLD", "points", IN_ALL, "--history --seed 7"},
{"HISTORY_LAPSED_HOLD_COUNTS", "points", IN_LONG, "--history --seed 13"},
{"HISTORY_NO_OVERLAY", "points", IN_LONG, "--history --seed 7"},
{"HISTORY_OWNERS_JOURNAL_ONLY", "points", IN_LONG, "--history"},
{"HISTORY_OVERFLOW_IGNORED", "points", IN_LONG, "--history --collections"},
{"HISTORY_NO_GAP_AFTER_RECOVER", "points", IN_LONG, "--history --recover --seed 192"},
{"HISTORY_JOURNAL_MISSES_WRITE", "points", IN_LONG, "--history"},

/* Overload. */
{"OVERLOAD_RATE_IGNORED", "debt", IN_ALL, "--overload --seed 5"},
{"OVERLOAD_FOLLOWER_IGNORED", "debt", IN_LONG, "--overload --seed 9"},
{"OVERLOAD_DELETES_WAIT", "deleter", IN_ALL, "--overload --seed 12"},
/* Writes wait for their outcomes, so the rate stays. But deletes queue behind all of them. */
{"OVERLOAD_NO_WINDOW", "deleter", IN_ALL, "--overload --seed 9"},
{"OVERLOAD_WINDOW_STAYS", "rebound", IN_ALL, "--overload --seed 3"},
{"OVERLOAD_READS_WAIT", "reader", IN_ALL, "--overload --seed 12"},
{"OVERLOAD_LATE_SENT", "unknown", IN_ALL, "--overload --seed 7"},
{"OVERLOAD_LOG_DROPPED", "copy", IN_ALL, "--overload --seed 10"},

/* Orders. */
{"ORDER_CANCEL_KEEPS_SHARDS", "orders", IN_ALL, "--orders --seed 8"},
{"ORDER_NOT_EXCLUSIVE", "orders", IN_LONG, "--orders"},
{"ORDER_STALE_STEP", "orders", IN_LONG, "--orders --seed 17"},
{"ORDER_IGNORES_DEAD", "liveness", IN_LONG, "--orders --seed 8"},

/* Partial failures. */
{"PARTIAL_NO_PROXY", "served", IN_ALL, "--partial --seconds 20 --seed 1"},
{"PARTIAL_ONE_JUDGE", "kept", IN_ALL, "--partial --seconds 20 --seed 13"},
{"PARTIAL_CUT_LEADER_STAYS", "repaired", IN_ALL, "--partial --seconds 20 --seed 13"},
{"PARTIAL_STALLS_IGNORED", "prompt", IN_ALL, "--partial --seconds 20 --seed 9"},
{"PARTIAL_EQUAL_PEER_LEADS", "flapping", IN_ALL, "--partial --seconds 20 --seed 1"},
{"PARTIAL_FAILURES_UNREPORTED", "verdict", IN_ALL, "--partial --seconds 20 --seed 10"},
{"PARTIAL_FAILURES_STAY", "verdict", IN_LONG, "--partial --seconds 20 --seed 12"},
{"PARTIAL_ALWAYS_READY", "readiness", IN_ALL, "--partial --seconds 20 --seed 10"},
{"PARTIAL_ONE_SHARD_UNREADY", "readiness", IN_LONG, "--partial --seconds 20 --seed 11"},

/* Old logs. */
{"OLD_LOGS_UNMARKED_VOTES", "levels", IN_ALL, "--old-logs"},
{"OLD_LOGS_MAP_SERVES", "levels", IN_LONG, "--old-logs"},
{"OLD_LOGS_SWEEP_KEEPS_ROWS", "agreement", IN_LONG, "--old-logs"},
{"OLD_LOGS_DATABASES_UNCOUNTED", "sums", IN_LONG, "--old-logs"},

/* Only levels below 14 leave outdated rows in the index of expiries, and the sweep after the upgrade hides this bug. */
{"INDEX_ROW_KEPT", NULL, NEVER, ""},

/* Indexes of names. */
{"INDEX_MISSES_WRITES", "indexes", IN_ALL, ""},
{"INDEX_AHEAD_OF_FILL", "indexes", IN_LONG, ""},
{"INDEX_USED_UNFILLED", "scan", NEVER, ""},
{"INDEX_FILL_SPLITS_TOKEN", "indexes", NEVER, ""},
{"INDEX_REMOVAL_NEVER_RETURNS", "indexes", NEVER, ""},

/* Rounds. */
{"ROUND_SKIPS_EARLIER", "rounds", IN_ALL, "--rounds"},
{"ROUND_SHARES_ANY_LOCK", "rounds", IN_LONG, "--rounds"},
{"ROUND_CUTS_ONE", "serial", IN_LONG, "--rounds"},
{"ROUND_PASSED_BY_LATE", "serial", IN_LONG, "--rounds"},
{"ROUND_PASSED_BY_MANY", "serial", NEVER, "--rounds"},
{"ROUND_REFUSAL_UNLOGGED", "rounds", IN_LONG, "--rounds"},
{"ROUND_FORGOTTEN_EARLY", "rounds", IN_LONG, "--rounds --seed 10"},

/* Hot keys. Scenarios find these bugs. */
{"HOME_IGNORES_RECALL", NULL, NEVER, ""},
{"HOME_DROPS_REPLIES", NULL, NEVER, ""},
{"HOME_HIDES_DOUBT", NULL, NEVER, ""},
{"HOME_SKIPS_GUEST", NULL, NEVER, ""},
{"HOME_TAKES_ANY_USER", NULL, NEVER, ""},
{"HOME_TAKES_OLD_HANDOVER", NULL, NEVER, ""},
{"RECALL_IGNORES_REPLIES", NULL, NEVER, ""},

/* Publishers and subscribers. */
{"TICKET_NOT_AWAITED", "pubsub", IN_ALL, "--messages"},
{"TICKET_LOSS_UNTOLD", "pubsub", IN_LONG, "--messages --seed 18"},
{"LATE_COMMIT_UNTOLD", "pubsub", IN_LONG, "--messages --seed 93"},
{"ROLL_CALL_SKIPPED", "pubsub", IN_LONG, "--messages --seed 51"},
{"MESSAGE_NOT_AWAITED", "pubsub", IN_LONG, "--messages --seed 7"},
{"MESSAGE_GAP_IGNORED", "pubsub", IN_LONG, "--messages --seed 17"},
{"SUBSCRIBER_OUTLIVES_SESSION", "pubsub", IN_LONG, "--messages --faults routers,long_pauses --seed 22"},
{"SUBSCRIBE_IGNORES_LEASES", "pubsub", IN_LONG, "--messages --faults partitions --seed 9"},
{"SEQUENCER_KEEPS_STATE", "pubsub", IN_LONG, "--messages --seed 16"},
{"EXPIRY_LEFT_TO_SUCCESSOR", "pubsub", IN_LONG, "--messages --seed 63"},

/* No run has a standby. The tests of admin/services/standby find these bugs. */
{"STANDBY_LATE_LOAD_COUNTS", NULL, NEVER, ""},
{"STANDBY_REMOVES_EXPIRED", NULL, NEVER, ""},
{"STANDBY_PROMOTED_MID_LOAD", NULL, NEVER, ""},
{"STANDBY_ID_REUSED", NULL, NEVER, ""},
{"STANDBY_VERSION_REUSED", NULL, NEVER, ""},
