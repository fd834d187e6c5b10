#include "benchmarks/load/options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char help[] =
    "Usage: torc-load --backend NAME --ports P[,P...] --op OP [OPTIONS]\n"
    "\n"
    "A closed loop of clients against a server on loopback; prints one line of JSON.\n"
    "\n"
    "  --backend NAME     resp, redis-cluster, etcd (its gRPC, port of the leader), libtorc\n"
    "  --ports P[,P...]   ports of the servers; etcd uses the first\n"
    "  --cluster ID       libtorc: the cluster's id\n"
    "  --op OP            set, get, mix or fill (each key once). Only for etcd: mget (a Txn\n"
    "                     that reads ten keys), watch (a read, then a Txn that writes if the key\n"
    "                     is unchanged)\n"
    "  --writes PERCENT   the share of SETs in a mix (50)\n"
    "  --read-first       each SET waits for a GET of its key; both count as one operation\n"
    "  --first TEXT       resp: a command that each client sends first, and that answers OK\n"
    "  --commands TEXT    instead of --op: commands of Redis, joined by ';', or by '|' to wait "
    "for\n"
    "                     the replies so far. KEY, {KEY}, OTHER (another key) and VALUE are\n"
    "                     replaced. If EXEC meets a conflict, the client begins again\n"
    "  --owners TEXT      a character for each vnode's shard; OTHER is then not in KEY's shard\n"
    "  --wait             WAIT 1 after the SETs of a round (RESP)\n"
    "  --clients N        clients; each waits for its replies before it goes on (1)\n"
    "  --pipeline N       requests that a client sends together, at most 64 (1)\n"
    "  --connections N    etcd: connections that the clients share (as many as clients, at most "
    "16, or 64 when pipelined)\n"
    "  --rate N           begin so many rounds per second, and count their time from when they "
    "were "
    "due\n"
    "  --overload         resp, etcd: report and end on time, or at SIGTERM, however far the\n"
    "                     server is behind. Failed and unfinished rounds count in the latencies\n"
    "  --noise            write values that do not compress at all; a GET of them is an error\n"
    "  --seconds N        length of the load (5)\n"
    "  --ms N             the same in milliseconds\n"
    "  --value BYTES      size of the values (256)\n"
    "  --keys N           number of keys (1000000)\n"
    "  --choice HOW       distribution of the keys: uniform, zipf with 0.99, or ycsb, which is\n"
    "                     zipf over ten billion ranks that share the keys (uniform)\n"
    "  --seed N           seed for keys and values (1)\n"
    "  --cpu N            run only on this CPU\n"
    "  --report N         print a line every N seconds, for the time since the last line\n"
    "  --help             this text\n";

const char *options_help(void)
{
    return help;
}

static bool read_number(const char *text, uint64_t min, uint64_t max, uint64_t *ret_number)
{
    char *end;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || number < min ||
        number > max)
        return false;
    *ret_number = number;
    return true;
}

static bool read_backend(const char *text, struct load_options *options)
{
    static const struct load_backend *const backends[] = {&load_resp, &load_resp_cluster,
                                                          &load_etcd, &load_torc};
    for (size_t i = 0; i < sizeof(backends) / sizeof(backends[0]); i++) {
        if (strcmp(text, backends[i]->name) == 0)
            options->backend = backends[i];
    }
    return options->backend != NULL && strcmp(text, options->backend->name) == 0;
}

static bool read_ports(const char *text, struct load_options *options)
{
    char copy[256], *rest;
    if (strlen(text) >= sizeof(copy))
        return false;
    memcpy(copy, text, strlen(text) + 1);
    options->port_count = 0;
    for (char *one = strtok_r(copy, ",", &rest); one != NULL; one = strtok_r(NULL, ",", &rest)) {
        uint64_t port;
        if (options->port_count == LOAD_PORTS_MAX || !read_number(one, 1, UINT16_MAX, &port))
            return false;
        options->ports[options->port_count++] = (uint16_t)port;
    }
    return options->port_count > 0;
}

static bool read_op(const char *text, struct load_options *options)
{
    static const char *const names[] = {"set", "get", "mix", "fill", "mget", "watch"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(text, names[i]) == 0) {
            options->mode = (enum load_mode)i;
            return true;
        }
    }
    return false;
}

static bool read_choice(const char *text, struct load_options *options)
{
    static const char *const names[] = {
        [DATA_UNIFORM] = "uniform", [DATA_ZIPF] = "zipf", [DATA_YCSB] = "ycsb"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(text, names[i]) == 0) {
            options->distribution = (enum data_distribution)i;
            return true;
        }
    }
    return false;
}

/* Reads an option that takes a number. */
static bool read_numeric(const char *name, const char *text, struct load_options *options)
{
    uint64_t number = 0;
    if (strcmp(name, "--clients") == 0 && read_number(text, 1, LOAD_CLIENTS_MAX, &number))
        options->clients = (unsigned)number;
    else if (strcmp(name, "--pipeline") == 0 && read_number(text, 1, LOAD_PIPELINE_MAX, &number))
        options->pipeline = (unsigned)number;
    else if (strcmp(name, "--connections") == 0 && read_number(text, 1, LOAD_CLIENTS_MAX, &number))
        options->connections = (unsigned)number;
    else if (strcmp(name, "--rate") == 0 && read_number(text, 1, 10000000, &number))
        options->rate = (unsigned)number;
    else if (strcmp(name, "--seconds") == 0 && read_number(text, 1, 86400, &number))
        options->duration_ms = (unsigned)number * 1000;
    else if (strcmp(name, "--ms") == 0 && read_number(text, 1, 86400000, &number))
        options->duration_ms = (unsigned)number;
    else if (strcmp(name, "--value") == 0 &&
             read_number(text, DATA_VALUE_SIZE_MIN, DATA_VALUE_SIZE_MAX, &number))
        options->value_size = (size_t)number;
    else if (strcmp(name, "--keys") == 0 && read_number(text, 1, 1000000000, &number))
        options->key_count = number;
    else if (strcmp(name, "--seed") == 0 && read_number(text, 0, UINT64_MAX, &number))
        options->seed = number;
    else if (strcmp(name, "--report") == 0 && read_number(text, 1, 86400, &number))
        options->report_seconds = (unsigned)number;
    else if (strcmp(name, "--writes") == 0 && read_number(text, 0, 100, &number))
        options->writes_percent = (unsigned)number;
    else if (strcmp(name, "--cpu") == 0 && read_number(text, 0, 1023, &number))
        options->cpu = (int)number;
    else
        return false;
    return true;
}

static bool read_option(const char *name, const char *text, struct load_options *options)
{
    if (strcmp(name, "--backend") == 0)
        return read_backend(text, options);
    if (strcmp(name, "--ports") == 0)
        return read_ports(text, options);
    if (strcmp(name, "--op") == 0)
        return read_op(text, options);
    if (strcmp(name, "--cluster") == 0) {
        options->cluster = text;
        return true;
    }
    if (strcmp(name, "--commands") == 0) {
        options->commands = text;
        return true;
    }
    if (strcmp(name, "--first") == 0) {
        options->first = text;
        return true;
    }
    if (strcmp(name, "--owners") == 0) {
        options->owners = text;
        return true;
    }
    if (strcmp(name, "--choice") == 0)
        return read_choice(text, options);
    return read_numeric(name, text, options);
}

/* Checks the combination of options and sets the number of connections. Returns an error text, or
 * NULL. */
static const char *check_combination(struct load_options *options, bool op_given)
{
    if (options->backend == NULL && options->commands != NULL)
        options->backend = &load_resp;
    if (options->backend == NULL || options->port_count == 0 ||
        (!op_given && options->commands == NULL))
        return "--backend, --ports and --op are required";
    bool resp = options->backend == &load_resp || options->backend == &load_resp_cluster;
    if (options->wait && !resp)
        return "--wait works only with --backend resp or redis-cluster";
    if (options->commands != NULL && !resp)
        return "--commands works only with --backend resp or redis-cluster";
    if (options->commands != NULL)
        options->backend = options->backend == &load_resp ? &load_commands : &load_commands_cluster;
    if ((options->mode == LOAD_MODE_MGET || options->mode == LOAD_MODE_WATCH) &&
        (options->backend != &load_etcd || options->reads_first))
        return "--op mget and watch work only with --backend etcd, and without --read-first";
    if (options->rate > 0 && options->mode == LOAD_MODE_FILL)
        return "--rate does not work with --op fill";
    if (options->overload &&
        (options->wait || (options->backend != &load_resp && options->backend != &load_etcd)))
        return "--overload works only with --backend resp or etcd, and without --wait";
    if (options->reads_first &&
        (options->pipeline > 1 || options->overload || options->commands != NULL))
        return "--read-first does not work with --pipeline, --overload or --commands";
    if (options->first != NULL && options->backend != &load_resp)
        return "--first works only with --backend resp";
    if ((options->backend == &load_torc) != (options->cluster != NULL))
        return "--cluster ID is required with --backend libtorc and not allowed with others";
    if (options->connections != 0 && options->backend != &load_etcd)
        return "--connections works only with --backend etcd";
    unsigned most = options->backend->one_client_each ? LOAD_CLIENTS_MAX
                    : options->backend == &load_torc  ? 1
                    : options->pipeline > 1           ? 64
                                                      : 16;
    if (options->connections == 0)
        options->connections = most;
    if (options->connections > options->clients)
        options->connections = options->clients;
    return NULL;
}

enum options_outcome options_read(int argc, char **argv, struct load_options *ret_options,
                                  char *text, size_t text_size)
{
    struct load_options options = {.clients = 1,
                                   .pipeline = 1,
                                   .writes_percent = 50,
                                   .duration_ms = 5000,
                                   .value_size = 256,
                                   .key_count = 1000000,
                                   .seed = 1,
                                   .cpu = -1};
    bool op_given = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return OPTIONS_HELP;
        op_given = op_given || strcmp(argv[i], "--op") == 0;
        if (strcmp(argv[i], "--wait") == 0) {
            options.wait = true;
        } else if (strcmp(argv[i], "--overload") == 0) {
            options.overload = true;
        } else if (strcmp(argv[i], "--read-first") == 0) {
            options.reads_first = true;
        } else if (strcmp(argv[i], "--noise") == 0) {
            options.noise = true;
        } else if (i + 1 == argc || !read_option(argv[i], argv[i + 1], &options)) {
            snprintf(text, text_size, "there is no option %s that accepts '%s'", argv[i],
                     i + 1 < argc ? argv[i + 1] : "");
            return OPTIONS_WRONG;
        } else {
            i++;
        }
    }
    const char *error = check_combination(&options, op_given);
    if (error != NULL) {
        snprintf(text, text_size, "%s", error);
        return OPTIONS_WRONG;
    }
    *ret_options = options;
    return OPTIONS_RUN;
}
