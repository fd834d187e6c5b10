/*
 * Sends random commands to a cluster and to Redis 7.0, Redis 8 or Valkey 9. Each reply must be the same, or differ in
 * a way that tests/cluster/lib/known.c or known_later.c allows. The commands come from every row of the router's
 * table. They use RESP2 and RESP3, pipelines, inline commands, MULTI, EVAL, three databases and many connections. --seed and
 * --commands, or TORC_DIFFER_SEED and TORC_DIFFER_COMMANDS, set which commands are sent and how
 * many.
 *
 * A lane has a few keys and a few connections of its own. Lanes run at the same time, but the
 * connections of a lane take turns, so each command has exactly one right reply. Each epoch begins
 * without keys, and gives the lane a theme: small or large strings, or one type and size of collections.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/prng.h"
#include "router/dispatch/commands.h"
#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/grammar.h"
#include "tests/cluster/lib/known_later.h"
#include "tests/cluster/lib/redis.h"
#include "tests/lib/scratch.h"

enum {
    LANES = 16,
    CONNECTIONS = 3,
    ROUNDS = 12, /* In an epoch, a lane sends one pipeline per round. */
    PIPELINE_MAX = 24,
    QUEUED_MAX = 8,
    LOG_MAX = CONNECTIONS + ROUNDS * (2 * PIPELINE_MAX + 3 /* WATCH, MULTI, EXEC */) +
              1 /* RESET */ + GRAMMAR_FILLED_KEYS + GRAMMAR_DATABASES * (1 + 3 * GRAMMAR_KEYS),
    ENCODED_MAX = 1 << 20,
    SHRUNK_MAX = 4, /* Shrinking takes seconds. */
    SHOWN_MAX = 40, /* The test ends after this number of reported differences. */
    SHOWN_OF_COMMAND_MAX = 2,
    SHOWN_SIZE_MAX = 20000, /* XINFO STREAM FULL has its groups behind all entries. */
    INLINE_PERCENT = 15,
    SCRIPT_PERCENT = 15,
    WITNESS_TRIES = 50,
    DECIMALS = 20,
    DECIMAL_SIZE = 48,
};

/* Words that stand before a command, so that a script calls it. */
enum { CALLER_WORDS = 3 };
static const struct caller {
    const char *words[CALLER_WORDS];
    bool is_resp3;
} callers[] = {
    {{"EVAL", "return redis.call(unpack(ARGV))", "0"}, false},
    {{"EVAL", "return redis.pcall(unpack(ARGV))", "0"}, false},
    {{"EVAL", "redis.setresp(3) return redis.call(unpack(ARGV))", "0"}, true},
    {{"EVAL_RO", "return redis.call(unpack(ARGV))", "0"}, false},
};

struct entry {
    struct grammar_command command;
    unsigned connection;
    bool inlined;
    const struct caller *caller; /* NULL: the client sends the command itself. */
};

/* The commands that Redis has queued since the last MULTI of a connection. */
struct queue {
    const struct entry *entries[LOG_MAX];
    size_t count;
};

struct lane {
    struct grammar_theme theme;
    struct base_prng prng;
    struct redis_peer torc[CONNECTIONS], redis[CONNECTIONS];
    struct entry log[LOG_MAX]; /* Commands of this epoch, in the order in which they were sent. */
    size_t count, compared;
    struct queue queues[CONNECTIONS];
    /* Send no more in this epoch: a reply differed, or a command closed the connection. */
    bool over;
};

static struct lane lanes[LANES];
static const char *server_path, *focus;
static enum redis_kind server;
static struct base_builder spelled_torc, spelled_redis;
static uint16_t torc_port, redis_port;
static uint64_t seed, commands_done, commands_in_exec, commands_in_scripts, differences_known;
static uint64_t epoch_began_ms;
static unsigned differences, differences_more;

static const char usage[] =
    "Usage: differential_test [--server PATH] [--seed N] [--commands N] [--focus PATTERN]\n\n"
    "Sends random commands to a cluster and to a server, and prints the replies that differ.\n\n"
    "  --server PATH     the program of Redis 7.0, Redis 8 or Valkey 9 (Debian's Redis 7.0)\n"
    "  --seed N          choose the commands by this number (1)\n"
    "  --commands N      send at least this number of commands (10000)\n"
    "  --focus PATTERN   take half of the commands from those that match, such as 'z*'\n"
    "  -h, --help        print this text\n";

[[noreturn]] static void refuse(const char *text, const char *what)
{
    fprintf(stderr, "compare: %s%s\n%s", text, what, usage);
    exit(2);
}

static uint64_t number_of(const char *text)
{
    char *end;
    uint64_t number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0')
        refuse("a whole number is needed, not ", text);
    return number;
}

/* Options of the command line take precedence over the variables, which `./dev test` sets. */
static uint64_t read_options(int argc, char **argv)
{
    const char *seed_text = getenv("TORC_DIFFER_SEED"), *text = getenv("TORC_DIFFER_COMMANDS");
    for (int i = 1; i < argc; i += 2) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
            fputs(usage, stdout);
            exit(0);
        }
        const char **value = strcmp(argv[i], "--seed") == 0       ? &seed_text
                             : strcmp(argv[i], "--commands") == 0 ? &text
                             : strcmp(argv[i], "--server") == 0   ? &server_path
                             : strcmp(argv[i], "--focus") == 0    ? &focus
                                                                  : NULL;
        if (value == NULL)
            refuse("there is no option ", argv[i]);
        if (i + 1 == argc)
            refuse("a value is missing behind ", argv[i]);
        *value = argv[i + 1];
    }
    if (server_path != NULL && access(server_path, X_OK) != 0)
        refuse("--server needs the path of a program, not ", server_path);
    seed = seed_text == NULL ? 1 : number_of(seed_text);
    return text == NULL ? 10000 : number_of(text);
}

/* ---- Commands as bytes ---- */

static size_t put_quoted(char *out, struct base_bytes word)
{
    size_t size = 0;
    out[size++] = '"';
    for (size_t i = 0; i < word.size; i++) {
        uint8_t byte = word.data[i];
        if (byte < ' ' || byte >= 127 || byte == '"' || byte == '\\')
            size += (size_t)snprintf(out + size, 5, "\\x%02x", byte);
        else
            out[size++] = (char)byte;
    }
    out[size++] = '"';
    return size;
}

static size_t encode(const struct entry *entry, char out[ENCODED_MAX])
{
    const struct grammar_command *command = &entry->command;
    size_t size = 0, before = entry->caller != NULL ? CALLER_WORDS : 0;
    size_t count = before + grammar_word_count(command);
    if (!entry->inlined)
        size = (size_t)snprintf(out, 16, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++) {
        struct base_bytes word = i < before ? base_bytes_text(entry->caller->words[i])
                                            : grammar_word(command, i - before);
        if (entry->inlined) {
            size += put_quoted(out + size, word);
            out[size++] = ' ';
            continue;
        }
        size += (size_t)snprintf(out + size, 16, "$%zu\r\n", word.size);
        memcpy(out + size, word.data, word.size);
        size += word.size;
        memcpy(out + size, "\r\n", 2);
        size += 2;
    }
    if (entry->inlined) {
        memcpy(out + size, "\r\n", 2);
        size += 2;
    }
    return size;
}

static void show(const struct entry *entry)
{
    static char text[ENCODED_MAX];
    struct entry shown = *entry;
    shown.inlined = true;
    if (shown.command.series.word_count > 2)
        shown.command.series.word_count = 2;
    size_t size = encode(&shown, text);
    printf("  %u%s> %.*s", entry->connection, entry->inlined ? " inline" : "", (int)size - 3, text);
    if (entry->command.series.word_count > 2)
        printf(" ... (%zu words)", grammar_word_count(&entry->command));
    printf("\n");
}

static void show_reply(const char *whose, struct base_bytes reply)
{
    static char text[4 * REDIS_REPLY_MAX + 2];
    size_t size = put_quoted(text, reply);
    printf("  %s %.*s\n", whose, size > SHOWN_SIZE_MAX ? SHOWN_SIZE_MAX : (int)size, text);
}

/* ---- A lane ---- */

static void send_entry(struct redis_peer peers[CONNECTIONS], const struct entry *entry)
{
    static char text[ENCODED_MAX];
    redis_send(&peers[entry->connection], base_bytes_of(text, encode(entry, text)));
}

/* Valkey 9.1 does not answer a command that it reads in two parts while an earlier command blocks. So it gets no
 * pipelines: compare() sends it each command when the reply is due. */
static void send_both(struct lane *lane, struct entry *entry)
{
    entry->inlined &= entry->command.series.word_count == 0; /* The line would be too long. */
    send_entry(lane->torc, entry);
    if (server != REDIS_VALKEY_9)
        send_entry(lane->redis, entry);
}

/* Sends a line to both servers and drops the replies. */
static void send_unchecked(struct lane *lane, unsigned connection, const char *line)
{
    redis_send(&lane->torc[connection], base_bytes_text(line));
    redis_send(&lane->redis[connection], base_bytes_text(line));
    redis_reply(&lane->torc[connection]);
    redis_reply(&lane->redis[connection]);
}

static void dial(struct lane *lane)
{
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        redis_dial(&lane->torc[i], torc_port);
        redis_dial(&lane->redis[i], redis_port);
    }
}

/* Deletes all keys of the lane, and resets its connections. */
static void reset_lane(struct lane *lane, bool redial, bool alone)
{
    char line[256] = "DEL", key[24];
    size_t size = strlen(line);
    if (redial)
        dial(lane);
    for (unsigned i = 0; i < CONNECTIONS; i++)
        send_unchecked(lane, i, "RESET\r\n");
    for (unsigned i = 0; i < GRAMMAR_ALL_KEYS; i++) {
        grammar_key(key, lane->theme.lane, i);
        size += (size_t)snprintf(line + size, sizeof(line) - size, " %s", key);
    }
    snprintf(line + size, sizeof(line) - size, "\r\n");
    if (alone) {
        send_unchecked(lane, 0, "FLUSHALL\r\n");
        send_unchecked(lane, 0, "SCRIPT FLUSH\r\n");
        return;
    }
    for (unsigned database = GRAMMAR_DATABASES; database-- > 0;) {
        char select[24];
        snprintf(select, sizeof(select), "SELECT %u\r\n", database);
        send_unchecked(lane, 0, select);
        send_unchecked(lane, 0, line);
    }
}

static struct entry *add_entry(struct lane *lane, unsigned connection)
{
    CLUSTER_CHECK(lane->count < LOG_MAX);
    struct entry *entry = &lane->log[lane->count++];
    entry->connection = connection;
    entry->caller = NULL;
    entry->inlined = base_prng_chance(&lane->prng, INLINE_PERCENT, 100);
    return entry;
}

static void send_random(struct lane *lane, unsigned connection, uint64_t count, bool alone)
{
    for (uint64_t i = 0; i < count && !lane->over; i++) {
        struct entry *entry = add_entry(lane, connection);
        const struct caller *caller = NULL;
        if (base_prng_chance(&lane->prng, SCRIPT_PERCENT, 100))
            caller =
                &callers[base_prng_range(&lane->prng, 0, sizeof(callers) / sizeof(callers[0]) - 1)];
        do
            grammar_make(&entry->command, &lane->prng, &lane->theme, alone);
        while (known_later_differs(&entry->command, caller != NULL && caller->is_resp3));
        lane->over = entry->command.grammar->reply == GRAMMAR_CLOSES;
        entry->caller = lane->over ? NULL : caller;
        send_both(lane, entry);
    }
}

/* `word` may be NULL. */
static void send_words(struct lane *lane, unsigned connection, const char *name, const char *word)
{
    if (lane->over)
        return;
    struct entry *entry = add_entry(lane, connection);
    entry->command.grammar = grammar_of(name);
    entry->command.theme = lane->theme;
    entry->command.count = entry->command.used = entry->command.series.word_count = 0;
    grammar_add(&entry->command, base_bytes_text(name));
    if (word != NULL)
        grammar_add(&entry->command, base_bytes_text(word));
    send_both(lane, entry);
}

/* Half of the pipelines end with a transaction. Its keys may be watched since an earlier round, so
 * other connections change them too. */
static void send_pipeline(struct lane *lane, bool alone)
{
    struct base_prng *prng = &lane->prng;
    unsigned connection = (unsigned)base_prng_range(prng, 0, CONNECTIONS - 1);
    char key[24];
    grammar_key(key, lane->theme.lane, (unsigned)base_prng_range(prng, 0, GRAMMAR_KEYS - 1));
    if (base_prng_chance(prng, 1, 8))
        send_words(lane, connection, "watch", key);
    send_random(lane, connection, base_prng_range(prng, 1, PIPELINE_MAX - QUEUED_MAX), alone);
    if (base_prng_chance(prng, 1, 2))
        return;
    send_words(lane, connection, "multi", NULL);
    send_random(lane, connection, base_prng_range(prng, 0, QUEUED_MAX), alone);
    send_words(lane, connection, base_prng_chance(prng, 1, 10) ? "discard" : "exec", NULL);
}

/* Switches about half of the connections to RESP3. */
static void send_protocols(struct lane *lane)
{
    for (unsigned i = 0; i < CONNECTIONS; i++) {
        if (base_prng_chance(&lane->prng, 1, 2))
            send_words(lane, i, "hello", "3");
    }
}

static void fill_keys(struct lane *lane)
{
    for (unsigned i = 0; i < GRAMMAR_FILLED_KEYS && grammar_theme_fills(&lane->theme); i++) {
        struct entry *entry = add_entry(lane, 0);
        grammar_make_fill(&entry->command, &lane->prng, &lane->theme, i);
        send_both(lane, entry);
    }
}

/* Reads the value and the time to live of every key. */
static void read_all_keys(struct lane *lane)
{
    send_words(lane, 0, "reset", NULL); /* A MULTI may be open. */
    for (unsigned database = 0; database < GRAMMAR_DATABASES; database++) {
        send_words(lane, 0, "select", (char[]){(char)('0' + database), '\0'});
        for (unsigned i = 0; i < GRAMMAR_KEYS; i++) {
            char key[24];
            grammar_key(key, lane->theme.lane, i);
            send_words(lane, 0, "get", key);
            send_words(lane, 0, "pttl", key);
            if (lane->over || lane->theme.group == NULL)
                continue;
            struct entry *entry = add_entry(lane, 0);
            grammar_make_read(&entry->command, &lane->prng, &lane->theme, i);
            send_both(lane, entry);
        }
    }
}

/* ---- Differences ---- */

enum outcome { SAME, EXPLAINED, DIFFERENT };

[[noreturn]] static void no_reply(const struct lane *lane, const struct entry *entry,
                                  const char *whose)
{
    for (const struct entry *before = lane->log; before <= entry; before++)
        show(before);
    fflush(stdout);
    cluster_fail("seed %llu: %s does not reply to the last of these", (unsigned long long)seed,
                 whose);
}

static bool is_queued(struct base_bytes reply)
{
    return base_bytes_equal(reply, base_bytes_text("+QUEUED\r\n"));
}

static bool is_command(const struct entry *entry, const char *name)
{
    return entry->caller == NULL && strcmp(entry->command.grammar->name, name) == 0;
}

static enum outcome compare_replies(const struct entry *entry, struct base_bytes torc,
                                    struct base_bytes redis)
{
    torc = known_later_spelled(&entry->command, torc, &spelled_torc);
    redis = known_later_spelled(&entry->command, redis, &spelled_redis);
    uint64_t unseen_ms = server == REDIS_7 ? 0 : cluster_now_ms() - epoch_began_ms;
    if (known_same(entry->command.grammar, torc, redis, unseen_ms))
        return SAME;
    const struct known *known = known_of(&entry->command, torc, redis);
    if (known == NULL)
        return DIFFERENT;
    differences_known++;
    return known->harmless && is_queued(torc) == is_queued(redis) ? SAME : EXPLAINED;
}

/* Removes the first reply from `replies`, and returns it. */
static struct base_bytes take_reply(struct base_bytes *replies)
{
    const char *at = (const char *)replies->data, *end = redis_reply_end(at, at + replies->size);
    CLUSTER_CHECK(end != NULL);
    *replies = base_bytes_of(end, replies->size - (size_t)(end - at));
    return base_bytes_of(at, (size_t)(end - at));
}

/* Compares each element of the replies by the rules of the command that was queued for it. Narrows the replies to the elements that differ. */
static enum outcome compare_exec(const struct entry *exec, const struct queue *queue,
                                 struct base_bytes *torc, struct base_bytes *redis)
{
    char head[24];
    size_t size = (size_t)snprintf(head, sizeof(head), "*%zu\r\n", queue->count);
    if (torc->size < size || redis->size < size || memcmp(torc->data, head, size) != 0 ||
        memcmp(redis->data, head, size) != 0)
        return compare_replies(exec, *torc, *redis);
    struct base_bytes torc_rest = base_bytes_of(torc->data + size, torc->size - size);
    struct base_bytes redis_rest = base_bytes_of(redis->data + size, redis->size - size);
    enum outcome outcome = SAME;
    for (size_t i = 0; i < queue->count && outcome == SAME; i++, commands_in_exec++) {
        *torc = take_reply(&torc_rest);
        *redis = take_reply(&redis_rest);
        outcome = compare_replies(queue->entries[i], *torc, *redis);
    }
    return outcome;
}

/* Whether one server has aborted the transaction, after a command that the other may count as no change. */
static bool is_watch_difference(const struct lane *lane, const struct entry *exec,
                                struct base_bytes torc, struct base_bytes redis)
{
    bool may_differ = false;
    for (const struct entry *before = lane->log; before < exec; before++)
        may_differ |= known_watch_differs(before->command.grammar);
    return may_differ && known_is_nil(torc) != known_is_nil(redis);
}

static enum outcome compare(struct lane *lane, const struct entry *entry,
                            struct base_bytes *ret_torc, struct base_bytes *ret_redis)
{
    if (server == REDIS_VALKEY_9)
        send_entry(lane->redis, entry);
    *ret_torc = redis_reply(&lane->torc[entry->connection]);
    *ret_redis = redis_reply(&lane->redis[entry->connection]);
    if (ret_torc->data == NULL || ret_redis->data == NULL)
        no_reply(lane, entry, ret_torc->data == NULL ? "torc" : "redis");
    struct queue *queue = &lane->queues[entry->connection];
    if (is_command(entry, "multi") && ret_redis->data[0] == '+')
        queue->count = 0;
    if (is_queued(*ret_redis))
        queue->entries[queue->count++] = entry;
    if (is_command(entry, "exec") && is_watch_difference(lane, entry, *ret_torc, *ret_redis))
        return EXPLAINED;
    return is_command(entry, "exec") ? compare_exec(entry, queue, ret_torc, ret_redis)
                                     : compare_replies(entry, *ret_torc, *ret_redis);
}

/* Sends the kept commands of the log again, one by one. Returns true if a reply still differs in an
 * unknown way. */
static bool still_differs(struct lane *lane, const bool *kept, bool alone, bool shown)
{
    struct base_bytes torc, redis;
    reset_lane(lane, true, alone);
    for (size_t i = 0; i < lane->count; i++) {
        if (!kept[i])
            continue;
        send_both(lane, &lane->log[i]);
        enum outcome outcome = compare(lane, &lane->log[i], &torc, &redis);
        if (shown)
            show(&lane->log[i]);
        if (shown && outcome == DIFFERENT) {
            show_reply("torc: ", torc);
            show_reply("redis:", redis);
        }
        if (outcome != SAME)
            return outcome == DIFFERENT;
        if (lane->log[i].command.grammar->reply == GRAMMAR_CLOSES)
            return false;
    }
    return false;
}

/* Drops commands that the difference does not need, first in large parts, then in smaller ones.
 * Prints the rest. */
static void shrink(struct lane *lane, bool alone)
{
    bool kept[LOG_MAX], tried[LOG_MAX];
    memset(kept, 1, sizeof(kept));
    if (!still_differs(lane, kept, alone, false)) {
        printf("  sent one by one, they get equal replies; all commands:\n");
        for (size_t i = 0; i < lane->count; i++)
            show(&lane->log[i]);
        return;
    }
    for (size_t step = lane->count; step > 0; step /= 2) {
        for (size_t at = 0; at < lane->count; at += step) {
            memcpy(tried, kept, sizeof(tried));
            memset(tried + at, 0, step < lane->count - at ? step : lane->count - at);
            if (still_differs(lane, tried, alone, false))
                memcpy(kept, tried, sizeof(kept));
        }
    }
    still_differs(lane, kept, alone, true);
}

static void report(struct lane *lane, const struct entry *entry, struct base_bytes torc,
                   struct base_bytes redis, uint64_t epoch, bool alone)
{
    printf("difference %u, seed %llu, epoch %llu, lane %u:\n", ++differences,
           (unsigned long long)seed, (unsigned long long)epoch, lane->theme.lane);
    show(entry);
    show_reply("torc: ", torc);
    show_reply("redis:", redis);
    lane->count = lane->compared = (size_t)(entry - lane->log) + 1;
    if (differences <= SHRUNK_MAX) {
        printf(" the fewest commands that show it:\n");
        shrink(lane, alone);
    }
    fflush(stdout);
    if (differences == SHOWN_MAX)
        cluster_fail("%u differences", differences);
}

/* Returns true if enough differences of this command were reported. */
static bool is_reported_enough(const struct entry *entry)
{
    static unsigned *seen;
    struct base_bytes name = base_bytes_text(entry->command.grammar->name);
    if (seen == NULL)
        seen = base_alloc_zero(base_allocator_system(), router_commands.count * sizeof(*seen));
    return ++seen[router_command_place(&router_commands,
                                       router_command_find_full(&router_commands, name))] >
           SHOWN_OF_COMMAND_MAX;
}

static void compare_sent(struct lane *lane, uint64_t epoch, bool alone)
{
    bool reported = false;
    for (; lane->compared < lane->count; lane->compared++) {
        struct entry *entry = &lane->log[lane->compared];
        struct base_bytes torc, redis;
        enum outcome outcome = compare(lane, entry, &torc, &redis);
        commands_done++;
        commands_in_scripts += entry->caller != NULL;
        if (outcome == SAME || reported)
            continue;
        lane->over = reported = true;
        if (outcome == DIFFERENT && is_reported_enough(entry)) {
            differences_more++;
        } else if (outcome == DIFFERENT) {
            report(lane, entry, torc, redis, epoch, alone);
            return;
        }
    }
}

/* ---- Epochs ---- */

static void run_epoch(uint64_t epoch, unsigned lane_count, bool alone)
{
    epoch_began_ms = cluster_now_ms();
    for (unsigned i = 0; i < lane_count; i++) {
        struct lane *lane = &lanes[i];
        reset_lane(lane, lane->over, alone);
        lane->prng = base_prng_seeded(seed * 1000003 + epoch * LANES + i);
        lane->theme = grammar_theme(&lane->prng, i);
        lane->theme.server = server;
        lane->theme.focus = focus;
        lane->count = lane->compared = 0;
        lane->over = false;
        send_protocols(lane);
        fill_keys(lane);
    }
    for (unsigned i = 0; i < lane_count; i++)
        compare_sent(&lanes[i], epoch, alone);
    for (unsigned round = 0; round <= ROUNDS; round++) {
        for (unsigned i = 0; i < lane_count; i++) {
            if (round == ROUNDS)
                read_all_keys(&lanes[i]);
            else if (!lanes[i].over)
                send_pipeline(&lanes[i], alone);
        }
        for (unsigned i = 0; i < lane_count; i++)
            compare_sent(&lanes[i], epoch, alone);
    }
}

/* Sends the lines of a text. Returns the replies to the last line, which stay valid until the next
 * call. */
static void send_witness(struct lane *lane, const char *at, struct base_bytes *ret_torc,
                         struct base_bytes *ret_redis)
{
    while (at != NULL) {
        const char *end = strchr(at, '\n');
        char line[256];
        int size = end == NULL ? (int)strlen(at) : (int)(end - at);
        snprintf(line, sizeof(line), "%.*s\r\n", size, at);
        redis_send(&lane->torc[0], base_bytes_text(line));
        redis_send(&lane->redis[0], base_bytes_text(line));
        *ret_torc = redis_reply(&lane->torc[0]);
        *ret_redis = redis_reply(&lane->redis[0]);
        at = end == NULL ? NULL : end + 1;
    }
}

/* Every known difference must still exist. Some take several tries, since Redis removes expired
 * keys at a time of its choice. */
static void check_known(struct lane *lane)
{
    const struct known *known;
    for (size_t i = 0; (known = known_at(i)) != NULL; i++) {
        if (grammar_for(known->command, server) == NULL)
            continue;
        struct base_bytes torc = {0}, redis = {0};
        bool differs = false;
        for (unsigned tries = 0; tries < WITNESS_TRIES && !differs; tries++) {
            reset_lane(lane, true, true);
            send_witness(lane, known->witness, &torc, &redis);
            CLUSTER_CHECK(torc.data != NULL && redis.data != NULL);
            const struct grammar_command command = {.grammar = grammar_of("ping"),
                                                    .theme.server = server};
            torc = known_later_spelled(&command, torc, &spelled_torc);
            redis = known_later_spelled(&command, redis, &spelled_redis);
            differs = !base_bytes_equal(torc, redis) && known_explains(known, torc, redis);
        }
        if (differs)
            continue;
        show_reply("torc: ", torc);
        show_reply("redis:", redis);
        printf("no longer a known difference: %s\n", known->witness);
        differences_more++;
    }
    reset_lane(lane, true, true);
}

/* ---- INCRBYFLOAT ---- */

/* A decimal number in units of 10^-17. */
__extension__ typedef __int128 wide;

/* Makes a number with up to 17 digits on each side of the point, also as text. */
static wide random_decimal(struct base_prng *prng, char text[DECIMAL_SIZE])
{
    static const uint64_t one = UINT64_C(100000000000000000); /* 10^17 */
    uint64_t whole = base_prng_next(prng) >> base_prng_range(prng, 7, 63);
    uint64_t digits = base_prng_range(prng, 0, 17), part = base_prng_next(prng) % one;
    uint64_t cut = 1;
    for (uint64_t i = digits; i < 17; i++)
        cut *= 10;
    part = cut >= one ? 0 : part / cut * cut;
    bool negative = base_prng_chance(prng, 1, 2);
    snprintf(text, DECIMAL_SIZE, "%s%llu.%017llu", negative ? "-" : "", (unsigned long long)whole,
             (unsigned long long)part);
    wide number = (wide)whole * one + part;
    return negative ? -number : number;
}

static void decimal_text(wide number, char text[DECIMAL_SIZE])
{
    const wide one = (wide)UINT64_C(100000000000000000);
    wide size = number < 0 ? -number : number;
    snprintf(text, DECIMAL_SIZE, "%s%llu.%017llu", number < 0 ? "-" : "",
             (unsigned long long)(size / one), (unsigned long long)(size % one));
    size_t end = strlen(text);
    while (text[end - 1] == '0')
        end--;
    text[text[end - 1] == '.' ? end - 1 : end] = '\0';
}

/* Adds random decimals. torc's sums must be exact, and Redis's may differ by rounding. */
static void compare_decimals(struct lane *lane, uint64_t epoch)
{
    struct base_prng prng = base_prng_seeded(seed * 1000003 + epoch);
    reset_lane(lane, lane->over, false);
    lane->over = false;
    for (unsigned i = 0; i < DECIMALS; i++) {
        char a[DECIMAL_SIZE], b[DECIMAL_SIZE], text[DECIMAL_SIZE], line[256],
            right[DECIMAL_SIZE + 32];
        struct base_bytes torc, redis;
        wide exact = random_decimal(&prng, a);
        exact += random_decimal(&prng, b);
        decimal_text(exact, text);
        snprintf(right, sizeof(right), "$%zu\r\n%s\r\n", strlen(text), text);
        snprintf(line, sizeof(line), "SET f %s\nINCRBYFLOAT f %s", a, b);
        send_witness(lane, line, &torc, &redis);
        commands_done += 2;
        CLUSTER_CHECK(torc.data != NULL && redis.data != NULL);
        if (!base_bytes_equal(torc, base_bytes_text(right)) ||
            !known_nearly(torc, redis, fabsl(strtold(a, NULL)) + fabsl(strtold(b, NULL)))) {
            show_reply("torc: ", torc);
            show_reply("redis:", redis);
            cluster_fail("seed %llu: %s + %s is %s", (unsigned long long)seed, a, b, text);
        }
    }
}

int main(int argc, char **argv)
{
    static struct cluster cluster;
    uint64_t wanted = read_options(argc, argv);
    if (grammar_missing() != NULL)
        cluster_fail("no generator for %s: the grammars and commands.def differ",
                     grammar_missing());
    spelled_torc = spelled_redis = base_builder_empty(base_allocator_system());
    char dir[SCRATCH_PATH_SIZE];
    pid_t pid = redis_start_program(server_path, scratch_make(dir), &redis_port);
    redis_dial(&lanes[0].redis[0], redis_port);
    server = redis_kind_of(&lanes[0].redis[0]);
    const char *version = server == REDIS_8   ? "xinfo_version=8.8"
                          : server == REDIS_7 ? "redis_version=7.0.15"
                                              : "xinfo_version=7.2";
    cluster_start(&cluster, &(struct cluster_options){.sets = {version}});
    torc_port = cluster.port;
    for (unsigned i = 0; i < LANES; i++) {
        lanes[i].theme.lane = i; /* Otherwise its first reset would delete the keys of lane 0. */
        dial(&lanes[i]);
    }
    check_known(&lanes[0]);
    /* Redis notices the timeout of a blocked client only at its next tick. */
    redis_send(&lanes[0].redis[0], base_bytes_text("CONFIG SET hz 500\r\n"));
    redis_reply(&lanes[0].redis[0]);
    if (server == REDIS_8) {
        /* Redis may end a trim with ACKED at the end of a node. torc trims as Redis does within one node. */
        redis_send(
            &lanes[0].redis[0],
            base_bytes_text("CONFIG SET stream-node-max-entries 0 stream-node-max-bytes 0\r\n"));
        redis_reply(&lanes[0].redis[0]);
    }
    for (uint64_t epoch = 0; commands_done < wanted; epoch++) {
        run_epoch(2 * epoch, LANES, false);
        run_epoch(2 * epoch + 1, 1, true);
        compare_decimals(&lanes[1], epoch);
    }
    printf("%s, seed %llu: %llu commands (%llu run by EXEC, %llu called by scripts), %llu known "
           "differences, %u others\n",
           redis_kind_name(server), (unsigned long long)seed, (unsigned long long)commands_done,
           (unsigned long long)commands_in_exec, (unsigned long long)commands_in_scripts,
           (unsigned long long)differences_known, differences);
    redis_stop(pid);
    scratch_remove(dir);
    if (differences + differences_more > 0)
        cluster_fail("%u differences, and %u more that were not shown or no longer exist",
                     differences, differences_more);
    cluster_stop(&cluster);
    return 0;
}
