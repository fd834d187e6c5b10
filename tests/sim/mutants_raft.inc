/*
 * The planted bugs in runs with --consensus raft. The rows are as in mutants.inc. SAME stands for
 * the checkers that mutants.inc names. A bug without a row here has those too, and no known seed.
 */
#define SAME ""

/* Raft's own rules. */
{"VOTES_TWICE", "promises ballots", 0},
{"VOTES_FOR_ANY_LOG", "promises chosen", 0},
{"LONGER_LOG_WINS", "promises chosen", 0},
{"PREVIOUS_TERM_IGNORED", "durable " VALUES, 0},
{"CONFLICT_KEPT", "durable " VALUES, 0},
{"TRUNCATES_WITHOUT_CONFLICT", "promises durable " VALUES, 0},
{"OLD_TERM_COMMITTED", VALUES, 0},
{"TRUNCATION_FORGOTTEN", "recovery " VALUES, 0},
{"SNAPSHOT_KEEPS_CONFLICT", "snapshots " VALUES, 0},
{"REMOVED_LEADER_STAYS", "members liveness", 0},
