/*
 * Each row: a planted bug, the checkers that may notice it, and a seed at which one of them once did.
 * Tests search from that seed on. 0: the search is too long for CI, and tests/sim/planted/scenarios.bzl
 * has the bug.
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
{"PROMISE_BEFORE_DURABLE", "durable promises", 2},
    {"ACCEPT_BEFORE_DURABLE", "durable promises chosen", 2},
    {"OWN_ACCEPT_EARLY", "chosen durable", 2},
    {"PREPARE_BEFORE_DURABLE", "durable promises ballots", 2},
    {"BALLOT_REUSED", "durable promises ballots", 2},
    {"ACCEPT_KEEPS_PROMISE", "promises durable " VALUES, 2},
    {"OLD_ACCEPT_TAKEN", "promises " VALUES, 20}, {"LOWEST_BALLOT", VALUES, 0},
    {"ADOPTS_NOTHING", VALUES, 2}, {"PROMISE_FORGETS_CHOSEN", "durable " VALUES, 8},
    {"ACK_CONTIGUOUS", "durable " VALUES, 2}, {"CHOSEN_BLIND", VALUES, 40},
    {"LEARNED_UNLOGGED", "durable recovery " VALUES, 2},
    {"APPLIED_UNLOGGED", "durable recovery " VALUES, 2},
    {"OLD_REPLIES_COUNTED", "durable " VALUES, 0}, {"QUORUM_OFF_BY_ONE", VALUES, 2},
    {"APPLY_OUT_OF_ORDER", VALUES, 2}, {"NO_BARRIER_RULE", VALUES, 0},
    {"READ_WITHOUT_ROUND", READS, 99}, {"READ_ROUND_REUSED", READS, 131},
    {"READ_BEFORE_BARRIER", READS, 0}, {"READ_BEFORE_APPLIED", READS, 0},
    {"LEASE_FROM_ANSWER", "lease " READS, 0}, {"LEASE_GRANT_FORGOTTEN", "lease " READS, 0},
    {"LEASE_FORGOTTEN_AT_BOOT", "lease " READS, 0},
    {"LEASE_SURVIVES_TRANSFER", "lease " READS, 56}, {"AMNESIAC_VOTES", "promises amnesiac", 0},
    {"LEADER_HEARD_FOREVER", "liveness", 252}, {"PROMISE_ONE_TOO_FAR", "durable " VALUES, 0},
    {"PROMISE_PART_COUNTS", "durable " VALUES, 0},
    {"LEASE_BACK_AFTER_TRANSFER", "lease " READS, 0},
    {"FLOOR_WITHOUT_SILENT", "durable trimming agreement liveness", 2},

    /* This bug shows only if one router asks a deposed leader while another router knows the new
     * one. 1,000 seeds do not have that. */
    {"FRESH_WITHOUT_ROUND", NULL, 0},

    /* The log, and recovery from it. */
    {"SYNC_SKIPPED", "durable recovery log", 4}, {"SUPERBLOCK_UNSYNCED", "recovery log", 7},
    {"NAMES_UNSYNCED", "recovery log", 4}, {"RECOVERY_UNSYNCED", "durable recovery log", 6},
    {"STAMP_UNCHECKED", "recovery log", 12}, {"HASH_UNCHECKED", "recovery log", 0},
    {"ROT_IS_TORN", "recovery log", 0}, {"RECYCLED_UNCOPIED", "recovery promises", 0},
    {"OLDEST_RECORD_COUNTS", "recovery " VALUES, 4},
    {"PROMISE_LOST_AT_RECOVERY", "recovery promises", 12},
    {"TRIM_BEFORE_FLUSH", "recovery trimming agreement chosen", 47},

    /* Lives of nodes, and the cluster map. */
    {"INCARNATION_REUSED", "ballots delivery", 2}, {"NO_GREETING", "amnesiac durable promises", 6},
    {"LINEAGE_UNCHECKED", "amnesiac", 3}, {"SEEN_FORGOTTEN", "amnesiac", 0},
    {"USED_REPLICA_BUILT", "durable promises amnesiac", 0},
    {"SECOND_CLUSTER", "agreement birth map", 2}, {"REPEATED_TAKEN", "delivery", 2},
    {"FORMER_LIFE_TAKEN", "delivery", 2}, {"GREETING_REFUSED", "amnesiac durable promises", 40},
    {"WINDOW_OF_FORMER_LIFE", "delivery liveness", 90}, {"OLD_MAP_TAKEN", "map", 0},
    {"ROUTER_OLD_MAP", "map", 12},

    /* The state. */
    {"REFUSED_BATCH_FORGOTTEN", "agreement " EFFECTS, 5},
    {"APPLIED_APART", "recovery agreement " EFFECTS, 8}, {"LOCAL_CLOCK", "agreement expiry", 2},
    {"VERSION_SHARED", "linearizability effects", 0}, {"EXPIRED_SEEN", "expiry linearizability", 5},
    {"EXPIRED_SEEN_HERE", "agreement expiry linearizability", 2},
    {"CLOCK_NOT_MOVED", "expiry linearizability", 12},
    {"REMOVAL_BLIND", "expiry linearizability", 0}, {"RECORD_BY_SESSION", "expiry " EFFECTS, 44},
    {"RECORD_NOT_ASKED", EFFECTS, 72}, {"RECORDS_NOT_LOADED", "agreement " EFFECTS, 2},
    {"REFUSAL_UNRECORDED", EFFECTS, 69}, {"LAST_TIME_UNCHECKED", EFFECTS, 72},
    {"DELETE_IN_BATCH_UNSEEN", "agreement " EFFECTS, 13}, {"INDEX_ROW_MISSING", "agreement sums", 15},
    {"INDEX_VERSION_WRONG", "agreement liveness", 3},
    {"APPEND_REFUSED", "linearizability", 0}, {"TTL_TOO_LONG", "expiry", 6},
    {"APPEND_DROPS_TTL", "own", 72}, {"GAP_NOT_ZERO", "own", 7}, {"ABSENT_BUT_STORED", "own", 0},
    {"TTL_LOST", "expiry", 5}, {"EXPIRING_PUT_SKIPPED", "expiry", 7},
    {"VALUE_OF_EXPIRING_WRONG", "expiry", 5}, {"FASTEST_CLOCK", "clock expiry linearizability", 48},
    {"SLOWER_OF_TWO_CLOCKS", "clock", 0}, {"EXPIRY_WITHOUT_TIME", "clock", 0},

    /* The work and memory of entries and turns. */
    {"ENTRY_NEVER_FULL", "work", 94}, {"TURN_NEVER_FULL", "work", 10},
    {"DRAFT_ALWAYS_GROWS", "work", 40},

    /* Answers of leaders, and what routers make of them. */
    {"FOLLOWER_READS", READS, 193}, {"OUTCOME_TO_WRONG_ROUTE", "routes answers", 2},
    {"DEPOSED_SAYS_NOT_LEADER", EFFECTS, 0}, {"NOTHING_DONE_EARLY", EFFECTS, 15},
    {"ORDER_IGNORED", "order", 15}, {"REQUEST_TWICE", "delivery " EFFECTS, 2},
    {"READ_UNKNOWN", "resp answers", 123}, {"LIBRARY_UNKNOWN_DENIED", EFFECTS, 34},
    {"STALE_AGE_IGNORED", "own", 0}, {"CHECK_IGNORED", "own", 2},
    {"LAST_TIME_EARLY", "deadline", 6}, {"DEADLINE_EARLY", "deadline", 2},
    {"RESTAMPED", EFFECTS, 0}, {"SCAN_BOUND_OF_LAST", "scan", 58},
    {"STALLED_NOT_READ", "liveness", 0}, {"RETRY_WITH_NEW_ID", EFFECTS, 4},
    {"CREDIT_IGNORED", "credit", 6},

    /* Transactions over several groups. */
    {"TXN_ABORT_SAID_EARLY", "own assertion liveness " EFFECTS, 0},
    {"TXN_LOCKS_UNSEEN", "own " EFFECTS, 0}, {"TXN_READS_UNLOCKED", "own " READS, 0},
    {"TXN_NOT_RECOVERED", "liveness", 0}, {"TXN_FORGOTTEN_EARLY", "own liveness " EFFECTS, 138},
    {"TXN_UNRECORDED", "own effects " EFFECTS, 0}, {"TXN_HALF", "own " EFFECTS, 0},
    {"TXN_ROOM_UNHEARD", "idle", 0},

    /* A leader that wakes too late, or without work. */
    /* Searches are 10 ms apart, so this one looks idle. tests/unit/shard/machine/txn/txn_test.c notices it. */
    {"LOCKED_EXPIRY_DUE", NULL, 0},

    /* Disks that are nearly full. */
    {"DELETES_REFUSED", "room", 0},

    /* Vnodes that move. */
    {"MOVE_ACTIVATED_GUESSED", MOVED, 47}, {"MOVE_OLD_COPY_UNANSWERED", MOVED, 0},
    {"MOVE_OLD_ANSWER_COUNTS", MOVED, 0}, {"MOVE_CLEANED_EARLY", MOVED, 1},
    {"MOVE_OPEN_UNNAMED", MOVED, 0}, {"MOVE_LOCK_SEALED", MOVED, 119},
    {"MOVE_ROW_LOST", "copies", 174}, {"MOVE_RECORDS_LEFT", MOVED, 300},
    {"MOVE_ON_REMAINS", MOVED, 0}, {"MOVE_CLOCK_LEFT", MOVED, 0},
    {"MOVE_CHANGE_FORGOTTEN", MOVED, 300}, {"MOVE_REFUSED_EARLY", MOVED, 47},
    {"MOVE_SEALED_AMID_WRITES", MOVED, 132}, {"MOVE_SEALED_SERVES", MOVED, 28},
    {"MOVE_COPIES_ALIKE", MOVED, 180}, {"MOVE_FINALS_MIXED", MOVED, 47},
    {"MOVE_REFUSED_EPOCH_KEPT", MOVED, 62}, {"MOVE_OLD_OWNER_TAKEN", "map " MOVED, 37},
    {"MOVE_ANSWERS_FORGOTTEN", "map " MOVED, 47}, {"MOVE_TTL_LEFT", MOVED, 62},
    {"MOVE_EPOCH_FORGOTTEN", MOVED, 1},

/* Transactions, scripts and databases. */
#define ATOMIC "bank expiring hot model serial skew swaps watch"
{"SWAP_NOT_MOVED", "swaps agreement", 369},
{"SWAP_LOCKS_NOTHING", ATOMIC, 131},
{"SWAP_BETWEEN_PARTS", ATOMIC, 0},
{"FLUSH_PASSES_LOCKS", "flushes", 0},
{"FLUSH_MISSES_VNODE", "flushes", 0},
{"FLUSHED_ROW_LISTED", "flushes", 0},
{"PURGE_NOT_REPEATED", "flushes", 0},
{"PURGE_FORGETS_LOCKED", "flushes", 0},
{"EXPIRED_KEY_COUNTED", "scan", 0},
{"RESERVED_FOR_EVER", "progress liveness", 86},
{"WALK_PASSES_PREPARED", ATOMIC " listing", 25},
{"PATTERN_LETS_WRITE", "listing", 125},
{"PATTERN_SHARED", "listing", 29},
{"PATTERN_LETS_EXPIRE", "listing", 0},
{"PATTERN_LOSS_UNSEEN", "listing", 0},
{"READ_UNCONFIRMED", ATOMIC, 36},
{"SETTLED_IS_PLAIN_CLOCK", ATOMIC, 0},
{"SETTLED_OVER_ARRIVAL", ATOMIC, 0},
{"SETTLED_HEARD_LATE", ATOMIC, 0},
{"READ_CONFIRMS_ONE_GROUP", ATOMIC, 0},
{"COMMIT_CHECKS_WRITTEN_ONLY", ATOMIC, 2},
{"COMMIT_SKIPS_ABSENT", ATOMIC, 29},
{"COMMIT_SKIPS_DELETES", ATOMIC, 7},
{"COMMIT_LOSES_EXPIRY", ATOMIC, 72},
{"READ_ONLY_UNCHECKED", ATOMIC, 12},
{"OWN_WRITE_UNSEEN", ATOMIC, 10},
{"RERUN_KEEPS_REPLY", "resp " ATOMIC, 1},
{"RERUN_AFTER_UNKNOWN", ATOMIC, 0},
{"WATCH_UNCHECKED", ATOMIC, 7},
{"WATCH_IGNORES_BATCH", ATOMIC, 0},
{"WATCH_NOT_COMMITTED", ATOMIC, 60},
{"WATCH_ABSENT_BY_STATE", ATOMIC, 12},
{"WATCH_IGNORES_SWAPS", "swaps", 0},
{"DELETED_KEY_FORGOTTEN", "watch", 12},
{"SECOND_READ_TRUSTED", "swaps", 0},
{"RANGES_MIX_VERSIONS", "ranges", 0},
{"RANGES_READ_OVER_CHANGES", "ranges", 0},
{"OVERDUE_KEY_SHARED", "expiring", 0},
{"CONNECTION_UNCLAIMED", ATOMIC, 48},
{"PIPELINE_OVERTAKES", "serial", 20},
{"DATABASE_IGNORED", ATOMIC, 2},

/* The filter of new keys. */
{"FILTER_MISSES_INDEX", "absent", 1},
{"NEEDED_DELETE_DROPPED", "absent", 2},
{"FILTER_KEEPS_COVER", "absent", 4},

/* Collections. The seeds are those of runs with --collections. A damaged collection answers an error, which
 * `resp` notices. */
{"FETCH_MISSES_WRITE", "agreement sums reads own expiry " EFFECTS, 0},
{"CUT_MAKES_NO_GARBAGE", "pages", 12},
{"SCORE_NOT_INDEXED", "trees types", 12},
{"SET_LEAKS_PAGES", "pages", 10},
{"EXPIRED_TREE_LEAKS", "pages", 9},
{"TREE_ID_REUSED", "pages trees types resp", 9},
{"SEED_OF_REPLICA", "agreement answers", 1},
{"FETCH_MIXES_VERSIONS", "types queues resp", 23},
{"MOVE_SKIPS_PAGES", "handover copies", 2},
{"PAGE_NOT_REPORTED", "handover copies", 4},
{"PREPARE_WRITES_PAGES", "pages trees types resp", 7},
{"STORE_LOSES_GARBAGE", "pages", 9},
{"LISTEN_IGNORES_VERSION", "wakes", 7},
{"FIELD_EXPIRED_SEEN", "types fields expiring", 0},
{"FIELD_EXPIRED_COUNTED", "types fields", 0},
{"FIELD_KEEPS_EXPIRY", "types", 3},
{"FIELD_CLOCK_NOT_MOVED", "fields types expiring", 0},
{"FIELD_REMOVED_EARLY", "fields", 9},
{"FIELD_COMMIT_UNTIMED", "types fields expiring", 0},
{"FIELD_NOT_INDEXED", "agreement removal", 15},

/* The seeds of these are those of runs with --collections and --long. */
#define WHOLE "types queues serial bank model swaps walks bulk"
{"STAGE_COMMIT_UNCHECKED", "stages " WHOLE, 0},
{"STAGE_ENDS_PREPARED", "stages " WHOLE, 0},
{"STAGE_RELEASES_EARLY", "bulk types queues cursors resp", 0},
{"STAGE_LOCKS_FORGOTTEN", "agreement " WHOLE, 41},
{"STAGE_IGNORES_SWAPS", "swaps", 0},
{"STAGE_VNODE_SEALED", "stages", 8},
{"STAGE_NEVER_ABANDONED", "stages", 109},
{"STAGE_GARBAGE_FIRST", "pages", 0},
{"WALK_PASSES_STAGES", "walks model", 31},
{"BACKUP_CUTS_STAGES", "backup", 11},
{"SPLIT_KEEPS_COUNT", "trees types resp", 7},
{"CURSOR_AMID_HASH", "cursors", 0},
{"COMMIT_MAKES_GARBAGE", "pages resp", 11},
{"GUESS_COMMITTED", WHOLE, 33},
{"NULL_WITHOUT_TRY", "bulk types", 0},
{"HEAD_KEEPS_VERSION", "pages trees resp " WHOLE, 13},
{"MISS_TAKES_TICK", "agreement", 12},
{"CACHED_ROWS_FREE", "agreement", 37},
{"NULL_AMID_POP", "types queues", 0},

/* The seeds of these are those of runs with --caches. */
{"REPORT_GAP_IGNORED", "staleness tracking", 139},
{"NEW_LEADER_TRUSTED", "staleness tracking", 6},
{"NEW_CHAIN_UNTOLD", "tracking", 33},
{"SILENCE_UNTOLD", NULL, 0},
{"PREPARE_UNREPORTED", "staleness tracking", 7},
{"VNODE_UNREPORTED", NULL, 0},
{"CACHE_OUTLIVES_CHAIN", "staleness tracking", 21},
{"CACHE_IGNORES_AGE", "staleness tracking", 2},
{"OLD_MISS_SHARED", NULL, 0},
{"MISS_OUTLIVES_CHANGE", "staleness tracking", 0},
{"ANY_STATE_CACHED", "staleness tracking", 0},
{"OWN_WRITE_CACHED", "staleness", 32},
{"WRITE_PASSES_MISS", "staleness", 9},
{"HIT_PASSES_WRITE", "staleness", 4},
{"INVALIDATION_OVERTAKES", "tracking", 25},
{"SCRIPT_TRACKS_LATE", NULL, 0},

/* Members and snapshots. These come last. */
#define FIRST_OF_REPAIRS "SNAPSHOT_WITHOUT_VIEW"
{"SNAPSHOT_WITHOUT_VIEW", "snapshots agreement sums", 19},
{"SNAPSHOT_WITHOUT_RECORDS", "snapshots agreement sums", 1},
{"SNAPSHOT_WITHOUT_LOCKS", "snapshots agreement sums", 31},
{"SNAPSHOT_WITHOUT_EXPIRY", "snapshots agreement sums", 2},
{"SUM_KEEPS_OLD_ROW", "sums", 1},
{"PIECES_OUTLIVE_HEAD", "pieces sums", 7},
{"PIECE_NOT_COMMITTED", "pieces sums " EFFECTS, 25},
{"COPY_ITERATION_SKIPS", "sums", 7},
{"SNAPSHOT_ITERATION_SKIPS", "sums", 1},
{"SNAPSHOT_UNMARKED", "snapshots agreement", 23},
{"SNAPSHOT_HALF_IS_WHOLE", "snapshots agreement", 9},
{"SNAPSHOT_OLD_ROWS_KEPT", "snapshots agreement", 23},
{"SNAPSHOT_GAP_TAKEN", "snapshots agreement", 7},
{"SNAPSHOT_UNFLUSHED", "snapshots agreement", 1},
{"INSTALL_FORGETS_ABOVE", "snapshots agreement", 2},
{"SUCCESSOR_ON_OLD_ROWS", "snapshots agreement", 264},
{"SNAPSHOT_WITHOUT_MEMBERS", "members recovery ballots chosen", 42},
{"MEMBERS_UNSTORED", "members recovery ballots chosen", 1},
{"MEMBERS_OF_OLD_MAP", "members recovery ballots chosen", 0},
{"MEMBERS_FROM_BIRTH", "members recovery ballots chosen", 87},
{"INSTALL_KEEPS_MEMBERS", "members recovery ballots chosen", 177},
{"LEARNER_COUNTED", "members ballots chosen durable", 24},
{"CHANGE_AMID_UNCHOSEN", "members ballots chosen durable", 2},
{"CHANGE_OVER_HOLE", "members ballots chosen durable", 1},
{"CHANGE_BY_OLD_MEMBERS", "members ballots chosen durable", 31},
{"JOINT_OLD_ONLY", "members ballots chosen durable", 1},
{"JOINT_NEW_ONLY", "members ballots chosen durable", 1},
{"JOINT_AS_ONE_SET", "liveness", 0},
{"JOINT_FORGOTTEN_AT_BOOT", "members", 0},
{"JOINT_ENDS_UNPROVEN", NULL, 0},
{"SNAPSHOT_PROVES_LOG", NULL, 0},
{"LEASE_SURVIVES_CHANGE", "members ballots chosen durable", 1},
{"SUCCESSOR_REUSES_ROUNDS", "members ballots chosen durable", 24},
{"SNAPSHOT_OLD_LOG_SERVED", "snapshots", 83},
{"TRIM_BY_OWN_STATE", "trimming", 108},
{"INSTALLING_IS_DURABLE", "durable trimming", 7},
{"FLOOR_WITHOUT_LEARNERS", "durable trimming", 2},
{"MEMBER_DELETED_EARLY", "ownership", 1},

/* Hosts and zones. The seeds are those of runs with --zones. */
{"HOSTS_UNCOUNTED", "spread", 10},
{"ZONES_UNCOUNTED", "spread", 0},
{"REPAIR_ANYWHERE", "spread", 0},
{"JOINT_SKIPPED", "survival", 1},
{"JOINT_IGNORES_PLACES", "survival", 0},
{"HEIR_TAKES_ALL", "spread", 0},

/* A lost majority. The seeds are those of runs with --recover. */
{"RECOVER_NOTE_FORGOTTEN", "recovery journal ownership map", 0},
{"RECOVER_RETIRED_FORGOTTEN", "recover", 1},
{"RECOVER_FORCE_UNFLUSHED", "recover recovery durable journal", 56},
{"RECOVER_TIME_UNREPORTED", "journal", 31},
{"RECOVER_MOVES_GO_ON", "ownership handover journal recover", 0},
{"RECOVER_UNACKNOWLEDGED", "recover", 0},
{"RECOVER_UNDRAINED", "recover journal liveness", 0},
{"RECOVER_CLAIM_STAYS", "ownership", 0},
{"RECOVER_TABLES_DIFFER", "recover", 0},

/* Runs hardly reach these rules. service_recover_test.c and verdict_test.c in tests/unit test them. */
{"RECOVER_SERVES_EARLY", NULL, 0},
{"RECOVER_OLDER_UNLISTED", NULL, 0},
{"RECOVER_LIST_IN_TOOL", NULL, 0},

/* Slow links. The seeds are those of runs with --bandwidth. */
{"QUEUED_ENTRY_REPEATED", "bandwidth", 2},
{"QUEUED_LEADER_DEPOSED", "bandwidth", 2},
{"QUEUED_REQUEST_REPEATED", "bandwidth", 2},
{"QUEUED_PART_REPEATED", "bandwidth", 2},
{"QUEUED_CHUNK_REPEATED", "bandwidth", 6},

/* Reads that routers confirm. The seeds are those of runs with --confirm. */
{"CONFIRM_BY_NODE", "confirm " READS, 13},
{"CONFIRM_MAP_VOTERS", "confirm " READS, 5},
{"CONFIRM_BEFORE_BARRIER", "confirm " READS, 3},
{"CONFIRM_EARLY_QUESTION", "confirm " READS, 1},
{"CONFIRM_AMNESIAC", "confirm " READS, 3},

/* A history. The seeds are those of runs with --history; the overflow also has --collections, the recovery --recover. */
{"HISTORY_NO_HOLD", "points", 7},
{"HISTORY_LAPSED_HOLD_COUNTS", "points", 13},
{"HISTORY_NO_OVERLAY", "points", 7},
{"HISTORY_OWNERS_JOURNAL_ONLY", "points", 4},
{"HISTORY_OVERFLOW_IGNORED", "points", 1},
{"HISTORY_NO_GAP_AFTER_RECOVER", "points", 192},
{"HISTORY_JOURNAL_MISSES_WRITE", "points", 1},

/* Overload. The seeds are those of runs with --overload. */
{"OVERLOAD_RATE_IGNORED", "debt", 5},
{"OVERLOAD_FOLLOWER_IGNORED", "debt", 9},
{"OVERLOAD_DELETES_WAIT", "deleter", 12},
{"OVERLOAD_NO_WINDOW", "goodput", 9},
{"OVERLOAD_WINDOW_STAYS", "rebound", 3},
{"OVERLOAD_READS_WAIT", "reader", 12},
{"OVERLOAD_LATE_SENT", "unknown", 7},
{"OVERLOAD_LOG_DROPPED", "copy", 10},

/* Orders. The seeds are those of runs with --orders. */
{"ORDER_CANCEL_KEEPS_SHARDS", "orders", 8},
{"ORDER_NOT_EXCLUSIVE", "orders", 4},
{"ORDER_STALE_STEP", "orders", 17},
{"ORDER_IGNORES_DEAD", "liveness", 8},

/* Partial failures. The seeds are those of runs with --partial. */
{"PARTIAL_NO_PROXY", "served", 1},
{"PARTIAL_ONE_JUDGE", "kept", 13},
{"PARTIAL_CUT_LEADER_STAYS", "repaired", 13},
{"PARTIAL_STALLS_IGNORED", "prompt", 9},
{"PARTIAL_EQUAL_PEER_LEADS", "flapping", 1},
{"PARTIAL_FAILURES_UNREPORTED", "verdict", 10},
{"PARTIAL_FAILURES_STAY", "verdict", 12},
{"PARTIAL_ALWAYS_READY", "readiness", 10},
{"PARTIAL_ONE_SHARD_UNREADY", "readiness", 11},

/* Old logs. The seeds are those of runs with --old-logs. */
{"OLD_LOGS_UNMARKED_VOTES", "levels", 2},
{"OLD_LOGS_MAP_SERVES", "levels", 1},
{"OLD_LOGS_SWEEP_KEEPS_ROWS", "agreement", 2},
{"OLD_LOGS_DATABASES_UNCOUNTED", "sums", 1},

/* Only levels below 14 leave outdated rows in the index of expiries, and the sweep after the upgrade hides this bug. */
{"INDEX_ROW_KEPT", NULL, 0},

/* Indexes of names. */
{"INDEX_MISSES_WRITES", "indexes", 4},
{"INDEX_AHEAD_OF_FILL", "indexes", 4},
{"INDEX_USED_UNFILLED", "scan", 0},
{"INDEX_FILL_SPLITS_TOKEN", "indexes", 0},
{"INDEX_REMOVAL_NEVER_RETURNS", "indexes", 0},

/* Rounds. The seeds are those of runs with --rounds. */
{"ROUND_SKIPS_EARLIER", "rounds", 1},
{"ROUND_SHARES_ANY_LOCK", "rounds", 2},
{"ROUND_CUTS_ONE", "serial", 1},
{"ROUND_PASSED_BY_LATE", "serial", 2},
{"ROUND_PASSED_BY_MANY", "serial", 0},
{"ROUND_REFUSAL_UNLOGGED", "rounds", 1},
{"ROUND_FORGOTTEN_EARLY", "rounds", 10},

/* Hot keys. Scenarios find these bugs. */
{"HOME_IGNORES_RECALL", NULL, 0},
{"HOME_DROPS_REPLIES", NULL, 0},
{"HOME_HIDES_DOUBT", NULL, 0},
{"HOME_SKIPS_GUEST", NULL, 0},
{"HOME_TAKES_ANY_USER", NULL, 0},
{"HOME_TAKES_OLD_HANDOVER", NULL, 0},
{"RECALL_IGNORES_REPLIES", NULL, 0},

/* The seeds of these are those of runs with --messages. */
{"TICKET_NOT_AWAITED", "pubsub", 3},
{"TICKET_LOSS_UNTOLD", "pubsub", 18},
{"MESSAGE_NOT_AWAITED", "pubsub", 7},
{"MESSAGE_GAP_IGNORED", "pubsub", 17},
{"SUBSCRIBER_OUTLIVES_SESSION", "pubsub", 39},
{"SUBSCRIBE_IGNORES_LEASES", "pubsub", 67},
{"SEQUENCER_KEEPS_STATE", "pubsub", 16},
{"EXPIRY_LEFT_TO_SUCCESSOR", "pubsub", 63},

/* No run has a standby. The tests of admin/services/standby find these bugs. */
{"STANDBY_LATE_LOAD_COUNTS", NULL, 0},
{"STANDBY_REMOVES_EXPIRED", NULL, 0},
{"STANDBY_PROMOTED_MID_LOAD", NULL, 0},
{"STANDBY_ID_REUSED", NULL, 0},
{"STANDBY_VERSION_REUSED", NULL, 0},
