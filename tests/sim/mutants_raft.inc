/*
 * The planted bugs in runs with --consensus raft. The rows are as in mutants.inc. SAME stands for
 * the checkers that mutants.inc names. A bug without a row here has those too, and no known seed.
 */
#define SAME ""

/* Raft's own rules. */
{"VOTES_TWICE", "promises ballots", 10},
{"VOTES_FOR_ANY_LOG", "promises chosen", 3},
{"LONGER_LOG_WINS", "promises chosen", 62},
{"PREVIOUS_TERM_IGNORED", "durable " VALUES, 10},
{"CONFLICT_KEPT", "durable " VALUES, 10},
{"TRUNCATES_WITHOUT_CONFLICT", "promises durable " VALUES, 3},
{"OLD_TERM_COMMITTED", VALUES, 13},
{"TRUNCATION_FORGOTTEN", "recovery " VALUES, 3},

/* Runs hardly reach these two rules, so tests/unit/paxos/raft/extensions_test.c tests them. */
{"SNAPSHOT_KEEPS_CONFLICT", NULL, 0},
{"REMOVED_LEADER_STAYS", NULL, 0},

/* The rules that both protocols have. */
{"PROMISE_BEFORE_DURABLE", SAME, 3},
{"ACCEPT_BEFORE_DURABLE", SAME, 3},
{"OWN_ACCEPT_EARLY", SAME, 3},
{"PREPARE_BEFORE_DURABLE", SAME, 3},
{"BALLOT_REUSED", SAME, 3},
{"ACCEPT_KEEPS_PROMISE", SAME, 3},
{"OLD_ACCEPT_TAKEN", SAME, 13},
{"CHOSEN_BLIND", SAME, 12},
{"APPLIED_UNLOGGED", SAME, 3},
{"OLD_REPLIES_COUNTED", SAME, 92},
{"QUORUM_OFF_BY_ONE", SAME, 3},
{"READ_WITHOUT_ROUND", SAME, 38},
{"READ_ROUND_REUSED", SAME, 30},
{"READ_BEFORE_BARRIER", SAME, 151},
{"LEASE_FROM_ANSWER", SAME, 138},
{"LEASE_GRANT_FORGOTTEN", SAME, 125},
{"LEASE_FORGOTTEN_AT_BOOT", SAME, 125},
{"LEASE_SURVIVES_TRANSFER", SAME, 12},
{"AMNESIAC_VOTES", SAME, 104},
{"READ_BEFORE_APPLIED", SAME, 45},
{"LEADER_HEARD_FOREVER", SAME, 49},
{"LEASE_BACK_AFTER_TRANSFER", SAME, 17},
{"FLOOR_WITHOUT_SILENT", SAME, 3},
{"LEARNER_COUNTED", SAME, 2},
{"CHANGE_AMID_UNCHOSEN", SAME, 1},
{"CHANGE_BY_OLD_MEMBERS", SAME, 2},
{"LEASE_SURVIVES_CHANGE", SAME, 1},
{"SUCCESSOR_REUSES_ROUNDS", SAME, 1},
{"INSTALL_FORGETS_ABOVE", SAME, 80},
{"INSTALL_KEEPS_MEMBERS", SAME, 1},
{"INSTALLING_IS_DURABLE", SAME, 1},
{"FLOOR_WITHOUT_LEARNERS", SAME, 1},
