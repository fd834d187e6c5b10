/* tests/sim/jobs/jobs_int -- what the files of this folder share. */
#ifndef TORC_TESTS_SIM_JOBS_JOBS_INT_H
#define TORC_TESTS_SIM_JOBS_JOBS_INT_H

#include "lib/base/builder.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/sim.h"

enum {
    JOBS_PIPELINE_MAX = 4,
    JOB_TEXT_SIZE = 1152,
    JOB_REPLIES_MAX = 16,
    JOB_VALUES_MAX = 24,
    JOB_VALUE_SIZE = 48,
    LISTS_OPEN = 5, /* Lists that are in use at one time. */
    LISTS_ACCESSES_MAX = 4,
    MODEL_KEYS = 4,
    EXPIRING_COUNTERS = 3,
    FLUSHES_DATABASE = JOBS_DATABASES - 1,
    LISTING_DATABASE = JOBS_DATABASES - 2,
    FLUSHES_FAMILIES = 4,
    SWAPS_PAIRS = 8, /* Pairs of databases, from database 1 on. model.c has the higher ones. */
};

/* How to send a step. job_send draws what these leave open. */
enum job_flags {
    JOB_READS = 1, /* A script goes by EVAL_RO. */
    JOB_PLAIN = 2, /* One command, as it is. */
    JOB_EXEC = 4,  /* Inside MULTI. No other step of a job that watches keys is. */
    /* As a script that declares no key. Its router cannot keep it apart from others on its keys. */
    JOB_UNDECLARED = 8,
    JOB_WORDS = 16,  /* The results may be many, and go to job_words. */
    JOB_BLOCKS = 32, /* It has a blocking command, which scripts may not call. */
};

struct lists_access {
    uint32_t list;
    char letter;     /* The appended letter. 0: it reads. */
    uint32_t length; /* The list's length afterwards. */
};

struct model_key {
    uint32_t value; /* 0: the key is absent. */
    bool expires;
};

/* The places in the order of a counter at which clients have seen a phase. */
struct expiring_span {
    int64_t first, last;
};

struct job {
    struct sim *sim;
    struct sim_client *client;
    const char *checker;
    const struct workload *workload; /* NULL for the final jobs. */
    bool is_last;                    /* Only the last job of a pipeline may have several steps. */
    bool watches, watch_failed;
    bool writes_pages; /* So a commit may pass any limit on requests. */

    /* The next step. */
    uint32_t database;
    char watched[JOB_TEXT_SIZE];  /* A WATCH that goes before it. */
    char commands[JOB_TEXT_SIZE]; /* Each ends with the word ";". */
    const char *script; /* Gets the words of `commands` as ARGV. NULL: they are commands. */

    /* The step that was sent. */
    char sent[JOB_TEXT_SIZE];
    void (*then)(struct job *job);
    uint8_t roles[JOB_REPLIES_MAX];
    uint32_t reply_count, replies_heard;
    bool is_transaction, spans_groups, takes_words;
    enum history_outcome outcome; /* FAILED also if a watched key has changed. */
    /* The results without their arrays, as texts. Nil is the empty text. */
    char values[JOB_VALUES_MAX][JOB_VALUE_SIZE];
    uint32_t value_count;

    union {
        struct {
            uint32_t from, to;
        } bank;
        struct {
            uint32_t transaction, count, heard, next_final;
            struct lists_access accesses[LISTS_ACCESSES_MAX];
        } lists;
        struct {
            int64_t least;
            uint32_t rounds;
        } hot;
        struct {
            uint64_t watched_tick, asked_tick;
            bool must_fail;
        } flash;
        struct {
            uint32_t pair, stamp, swaps_ended;
            uint32_t swaps_left; /* Swaps that the job still sends itself. */
            bool saw_key, must_fail;
        } swaps;
        struct {
            uint32_t family, stamp;
            uint32_t quiet_at; /* As in `filled_at`. */
            uint64_t tick; /* When the flush was sent, or for a read the last one that has ended. */
        } flushes;
        struct {
            uint64_t least_phase; /* The latest one in any reply before the step was sent. */
            uint32_t counter;
        } expiring;
        struct {
            uint32_t hash, batch;
            uint64_t asked, clock_ms; /* The tick and the hash's clock when the read was sent. */
        } fields;
        struct {
            uint32_t key, count;
            uint64_t asked_us;
        } journal;
        struct {
            uint32_t family, step;
            uint32_t key,
                keys; /* The key of the last command, and a bit for each of the step's keys. */
        } types;
        struct {
            uint32_t queue, item;
        } queues;
        struct {
            uint32_t generation;
        } walks;
        struct {
            uint32_t word;
        } ranges;
        struct {
            uint32_t least; /* The bits that were acknowledged before the step was sent. */
        } bitmaps;
    };
};

enum { FIELDS_HASHES = 4 };

struct sim_jobs {
    struct job jobs[SIM_CLIENTS_MAX][JOBS_PIPELINE_MAX];
    uint32_t share;               /* Per mille of the pipelines that go to whole routers. */
    uint32_t favourite;           /* This workload gets half of the jobs, so that they meet. */
    const struct workload *added; /* By --long. */
    const struct workload *rush;  /* All jobs are of this workload until that time. */
    uint64_t rush_end_us;
    struct base_builder words; /* See job_words. */

    struct sim_types *types; /* Only runs with --collections have these two. */
    struct sim_queues *queues;

    struct sim_lists {
        struct history_graph *graph;
        struct sim_list *all;
        size_t count, capacity;
        uint32_t open[LISTS_OPEN];
        uint32_t last_of_client[SIM_CLIENTS_MAX]; /* The last acknowledged transaction, plus 1. */
    } lists;
    struct sim_hot {
        int64_t highest;  /* The highest value in any reply. */
        int64_t possible; /* Increments that were sent and have not failed. */
        bool *returned;   /* By value. */
        size_t count, capacity;
        uint32_t scripts_running;
        uint32_t killed_router; /* At rest. Its index plus 1, or 0. */
    } hot;
    uint64_t flash_tick; /* When the newest acknowledged write of flash.c was sent. */
    struct sim_swaps {
        struct {
            uint32_t begun, ended, done;
        } pairs[SWAPS_PAIRS];
        uint32_t pair;
        uint8_t *sides; /* By stamp: a bit for each side on which it may be. */
        size_t count, capacity;
    } swaps;
    struct sim_flushes {
        uint64_t tick, flushed_tick; /* The second: when the latest acknowledged flush was sent. */
        uint32_t sent_count, open_count;
        /* 1 + sent_count when a write was sent while no flush was open. 0: there was no such write. */
        uint32_t filled_at[FLUSHES_FAMILIES];
        uint64_t *ended; /* By stamp: the tick at which its write was acknowledged. */
        size_t count, capacity;
    } flushes;
    struct sim_expiring {
        uint64_t phase; /* The latest one in any reply. */
        uint64_t renewals,
            renewed_phase;           /* Renewals that were sent, and `phase` at the last one. */
        struct expiring_span *spans; /* By phase, then by counter. */
        size_t count, capacity;
    } expiring;
    struct sim_fields {
        struct fields_batch *batches;
        size_t count, capacity;
        /* For each hash: the leader last had a lock on it at this tick. UINT64_MAX: it still has. */
        uint64_t locked[FIELDS_HASHES];
    } fields;
    struct sim_journal {
        struct journal_key *keys;
        size_t count, capacity;
    } journal;
    struct sim_walks {
        uint32_t generation;
        bool is_busy;
    } walks;
    struct sim_bulk {
        uint32_t stamp;
        bool is_filled, is_busy;
    } bulk;
    struct sim_bitmaps {
        uint32_t sent, done, failed; /* Steps that set a bit. */
    } bitmaps;
    struct sim_cursors {
        bool is_filled, is_busy;
        uint64_t cursor;
        uint32_t seen; /* A bit for each lasting member that this scan has returned. */
    } cursors;
    struct {
        bool has_started;
        uint32_t appended_count;
    } ranges;
    struct sim_model {
        bool busy, has_database;
        uint32_t generation, last_value;
        struct model_key keys[MODEL_KEYS], after[MODEL_KEYS];
        char expected[JOB_VALUES_MAX][JOB_VALUE_SIZE];
        uint32_t expected_count;
    } model;
};

/* ---- jobs.c ---- */

/* Returns a number below `count`. */
uint32_t job_draw(struct job *job, uint32_t count);
/* For a race that lasts only a moment: all jobs that begin in this time are of this job's workload. */
void job_rush(struct job *job, uint64_t us);
/* Returns true during such a time of its workload, if the job may send another step. */
bool job_rushes(const struct job *job);
/* Returns true if the job's router knows that the cluster has this feature level. */
bool job_has_level(const struct job *job, uint32_t level);
/* Returns true if the job's router has accepted its client, and has a map. */
bool job_is_served(const struct job *job);
/* At rest: lets time pass until the client has ended its jobs. */
void jobs_await(struct sim *sim, const struct sim_client *client);

/* ---- step.c ---- */

/* These two add to the next step: a command, and keys to watch. Blanks separate words. */
__attribute__((format(printf, 2, 3))) void job_add(struct job *job, const char *format, ...);
__attribute__((format(printf, 2, 3))) void job_watch(struct job *job, const char *format, ...);
/* Sends the step. `then`, which may be NULL, gets its outcome, and may send another. */
void job_send(struct job *job, unsigned flags, void (*then)(struct job *job));
/* Both fail the run if the reply lacks this value. Nil counts as 0. */
const char *job_text(const struct job *job, uint32_t index);
int64_t job_number(const struct job *job, uint32_t index);
/* Returns the results of a step with JOB_WORDS, each with a blank behind it, until the next step ends. Nil is
 * left out, and an error is its first word. */
const char *job_words(const struct job *job);
/* Fails the run with a sentence, the step and its results. */
[[noreturn]] __attribute__((format(printf, 2, 3))) void job_fail(const struct job *job,
                                                                 const char *format, ...);

/* ---- Workloads. Each `begin` returns false if it has nothing to send now ---- */

bool bank_begin(struct job *job);
bool bitmaps_begin(struct job *job);
bool bulk_begin(struct job *job);
bool cursors_begin(struct job *job);
bool expiring_begin(struct job *job);
bool fields_begin(struct job *job);
bool flash_begin(struct job *job);
bool flushes_begin(struct job *job);
bool hot_begin(struct job *job);
bool journal_begin(struct job *job);
bool listing_begin(struct job *job);
bool lists_begin(struct job *job);
bool model_begin(struct job *job);
bool queues_begin(struct job *job);
bool ranges_begin(struct job *job);
bool skew_begin(struct job *job);
bool swaps_begin(struct job *job);
bool types_begin(struct job *job);
bool walks_begin(struct job *job);

void bank_final(struct job *job);
void fields_final(struct job *job);
void hot_final(struct job *job);
void lists_final(struct job *job);
void queues_final(struct job *job);
void types_final(struct job *job);

/* Returns true if the limit on requests allows SWAPDB. */
bool swaps_fit(const struct sim_options *options);

void fields_fini(struct sim *sim);

void journal_check(struct sim *sim);
void journal_fini(struct sim *sim);

void lists_init(struct sim *sim);
void lists_fini(struct sim *sim);
void lists_check(struct sim *sim);
/* Sends the plain command with this index in a pipeline that only writes, or only reads. */
void lists_pipeline_add(struct job *job, uint32_t index, bool writes);
/* Sends plain appends, or a plain read, of any lists. */
void lists_round_add(struct job *job, bool writes);

void types_init(struct sim *sim);
void types_fini(struct sim *sim);
void types_check(struct sim *sim);

void queues_init(struct sim *sim);
void queues_fini(struct sim *sim);
void queues_check(struct sim *sim);
/* The last of the jobs pushes, and some others wait for that. Each has an idle client of its own. */
void wakes_run(struct job *const *jobs, uint32_t count);

#endif /* TORC_TESTS_SIM_JOBS_JOBS_INT_H */
