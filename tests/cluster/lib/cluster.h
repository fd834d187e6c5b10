/*
 * tests/cluster/lib/cluster -- runs a real cluster for a test: processes on loopback under
 * `torc-admin dev`, with their own directory and ports.
 *
 * If anything is not as a test expects, the test ends: it prints the reason and the last lines of
 * every log, ends all clusters, and exits with status 1. Nothing here sleeps for a fixed time.
 * Every wait has a condition and a deadline.
 *
 * The binaries are the test's data: //admin:torc-admin, //shard/driver:torc-shard and
 * //router/driver:torc-router (CLUSTER_BINARIES in tests/cluster/defs.bzl).
 */
#ifndef TORC_TESTS_CLUSTER_LIB_CLUSTER_H
#define TORC_TESTS_CLUSTER_LIB_CLUSTER_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "tests/lib/scratch.h"

enum {
    CLUSTER_NODES_MAX = 16,
    CLUSTER_SETS_MAX = 16,
    CLUSTER_ARGUMENTS_MAX = 32,
    CLUSTER_ID_SIZE = 8, /* Size of a process's id. */
    CLUSTER_ID_DIGITS = 32,
};

/* Prints the reason and ends the test. Any thread may call it. */
[[noreturn]] void cluster_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
#define CLUSTER_CHECK(condition)                                                                   \
    ((condition) ? (void)0                                                                         \
                 : cluster_fail("%s:%d: %s does not hold", __FILE__, __LINE__, #condition))

/* Return the time of CLOCK_MONOTONIC. */
uint64_t cluster_now_ns(void);
uint64_t cluster_now_ms(void);

/* A node fills two segments with zeroes when it starts, and the syncs of all other tests wait for
 * those writes. So tests use the smallest segments, unless they ask for the usual ones. */
#define CLUSTER_SEGMENT_SIZE_SMALL "20971520"
#define CLUSTER_SEGMENT_SIZE_USUAL "67108864"

struct cluster_options {
    uint32_t nodes, shards;             /* 0: three. */
    const char *sets[CLUSTER_SETS_MAX]; /* "name=value". The last is NULL. */
    const char *shard_binary;           /* Runs instead of torc-shard, unless NULL. */
    bool respawn;
    bool secure;              /* With keys, TLS and a password. */
    bool keep_level;          /* Keep the cluster's present feature level. */
    const char *segment_size; /* Size of log segments in bytes. NULL: the small size. */
    const char *lease_ms;     /* Duration of leader leases. NULL: no leases. */
    const char *consensus;    /* "paxos" or "raft". NULL: the default. */
    const char *commit;       /* "2pc" or "3pc". NULL: the default. */
    uint16_t port;            /* RESP port. The nodes use the next ones. 0: any free ports. */
};

/* The fields are public, but only cluster.c may change them. */
struct cluster {
    char dir[SCRATCH_PATH_SIZE]; /* Directory of `torc-admin dev`, in `scratch`. */
    char scratch[SCRATCH_PATH_SIZE];
    uint16_t port; /* RESP port. */
    uint32_t nodes, shards;
    struct cluster_options options;
};

/* Return the paths of the binaries that clusters run. */
const char *cluster_admin_binary(void);
const char *cluster_shard_binary(void);
const char *cluster_router_binary(void);

/* Makes a scratch directory and finds free ports. */
void cluster_prepare(struct cluster *cluster, const struct cluster_options *options);
/* Does the same, then starts the cluster. Returns when every group has a leader and PING is
 * answered. */
void cluster_start(struct cluster *cluster, const struct cluster_options *options);
/* Starts the cluster again in its directory, after cluster_down or after all processes were
 * killed. */
void cluster_up(struct cluster *cluster);
/* Does the same, but may fail. Returns the exit status of `dev up`, with its output. */
int cluster_try_up(struct cluster *cluster, char *output, size_t output_size);
/* Runs `dev down`, which ends all processes and keeps the data. */
void cluster_down(struct cluster *cluster);
/* Ends all processes and removes the directory. */
void cluster_stop(struct cluster *cluster);

/* Reads the cluster's id, 32 hexadecimal digits. */
void cluster_id(const struct cluster *cluster, char ret_id[CLUSTER_ID_DIGITS + 1]);

/* Runs a program. argv[0] is its path, and the last element is NULL. Returns its exit status, and
 * its output as cluster_admin does. Any thread may call it. */
int cluster_program(char *output, size_t output_size, const char *const *argv);
/*
 * Runs torc-admin with these arguments, of which the last is NULL. Returns its exit status. Writes
 * its output and its errors into `output`, cut if they are too long. Any thread may call it.
 */
int cluster_admin(char *output, size_t output_size, const char *const *arguments);
/* Does the same, with `--dir` of this cluster after the words of the command ("status", "dev
 * ps"). */
int cluster_ask(const struct cluster *cluster, char *output, size_t output_size,
                const char *const *words, const char *const *arguments);

struct cluster_process {
    char role[8], id[CLUSTER_ID_SIZE];
    bool running;
    pid_t pid; /* 0 if the process is down. */
    char addr[64], resp[64];
    char dir[SCRATCH_PATH_SIZE], log[SCRATCH_PATH_SIZE];
};

/* Reads all processes from `dev ps --json`. Returns their number. */
size_t cluster_processes(const struct cluster *cluster,
                         struct cluster_process ret_list[CLUSTER_NODES_MAX + 1]);
/* Returns the process with this id. Fails the test if there is none. */
struct cluster_process cluster_process(const struct cluster *cluster, const char *id);

/* Sends a signal to a running process. After SIGKILL, waits until the process is down. */
void cluster_signal(const struct cluster *cluster, const char *id, int number);
/* Waits until a process has ended. */
void cluster_wait_ended(const struct cluster *cluster, const char *id, uint64_t timeout_ms);
/* Sends SIGKILL only to the supervisor, and waits until it has ended. */
void cluster_kill_supervisor(const struct cluster *cluster);
/* Sends SIGKILL to the supervisor and to all processes, and waits until all are down. */
void cluster_kill_all(struct cluster *cluster);
/* Runs `dev restart ID`. Returns when the process answers. */
void cluster_restart(const struct cluster *cluster, const char *id);
/* Returns true if the process's log contains the text. */
bool cluster_log_says(const struct cluster *cluster, const char *id, const char *text);
void cluster_wait_logged(const struct cluster *cluster, const char *id, const char *text,
                         uint64_t timeout_ms);

/* Returns the output of `status --json`, or NULL if it is not JSON. The caller releases it with
 * json_decref. */
json_t *cluster_status(const struct cluster *cluster);
/* Returns the node that leads a group and serves it, or 0 if there is none. */
uint32_t cluster_leader(const struct cluster *cluster, uint32_t group);
/* The same, but waits out an election. */
uint32_t cluster_wait_leader(const struct cluster *cluster, uint32_t group);

/* Waits until condition(context) is true. Fails the test with `what` after timeout_ms. */
void cluster_wait(bool (*condition)(void *context), void *context, uint64_t timeout_ms,
                  const char *what);
/* For the node or group of a problem: the field is null, or it may have any value. */
enum { CLUSTER_NULL = -1, CLUSTER_ANY = -2 };
/* Whether an output of `status --json` has such a problem. */
bool cluster_lists_problem(const json_t *status, const char *code, int node, int group);
/* These wait until the cluster has such a problem, and until it has none with this code. */
void cluster_wait_problem(const struct cluster *cluster, const char *code, int node, int group);
void cluster_wait_problem_ends(const struct cluster *cluster, const char *code);
/* Waits until every group has a leader that serves. */
void cluster_wait_served(const struct cluster *cluster, uint64_t timeout_ms);
/* Waits until all running replicas of each group have applied all decided entries, and have the
 * same state hash. */
void cluster_wait_converged(const struct cluster *cluster, uint64_t timeout_ms);
/* Waits until all nodes answer, and neither the cluster map nor a node has the removed shard. */
void cluster_wait_removed(const struct cluster *cluster, uint32_t shard, uint64_t timeout_ms);

#endif /* TORC_TESTS_CLUSTER_LIB_CLUSTER_H */
