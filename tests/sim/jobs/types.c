/*
 * Commands on collections must be strictly serializable: one order of the steps explains all replies
 * (orders.h).
 *
 * Several clients at a time work on a *family* of keys. Two keys of a family mostly have one type, and the
 * third has another. Each unknown outcome makes the search longer, so a new family replaces one that has
 * had a few. The keys of old families stay, for moves, snapshots and check_trees.c.
 */
#include "tests/sim/jobs/jobs_int.h"
#include "tests/sim/jobs/naive.h"
#include "tests/sim/jobs/orders.h"

enum {
    FAMILIES_OPEN = 2,
    FAMILY_STEPS_MAX = 200,
    FAMILY_UNKNOWN_MAX = 3,
    FAMILY_EXPIRIES_MAX = 12, /* Each may come at any place, which makes the search longer. */
    FAMILY_BUSY_MAX = 5,      /* Steps under way. */
    NAMES = 160,              /* Different elements. */
    TIMED_NAMES = 24,         /* In a family whose fields expire, so that commands meet them. */
    REPEATS_MAX = 7,
    STEP_COMMANDS_MAX = 3,
    /* More than a step has, with its repeated words. */
    STEP_ELEMENTS_MAX = STEP_COMMANDS_MAX * REPEATS_MAX,
};

struct family {
    enum naive_type types[NAIVE_KEYS];
    struct orders_step *steps;
    size_t count, capacity;
    bool has_timed_fields;
    uint32_t busy, unknown, expiries;
    uint32_t elements; /* In all its commands. No key can have more. */
    uint32_t entries;  /* Its XADDs. */
    uint32_t misfit;   /* A key that may have another type than it should, plus 1. */
};

struct sim_types {
    struct family *families;
    size_t count, capacity;
    uint32_t open[FAMILIES_OPEN];
};

/*
 * The commands of each type, the frequent ones several times. Words that begin with $ are drawn:
 *
 *     $k the key       $e an element   $n 1 to 9           $i a rank from the start    $x a stream's id
 *     $o another key   $v a value      $m milliseconds     $j a rank from the end    $c the count of repeats
 *
 * The words behind a * are repeated.
 */
static const char *const list_forms[] = {"RPUSH $k * $e",
                                         "RPUSH $k * $e",
                                         "RPUSH $k * $e",
                                         "RPUSH $k * $e",
                                         "LPUSH $k * $e",
                                         "LPUSH $k * $e",
                                         "LPUSH $k * $e",
                                         "LPOP $k",
                                         "RPOP $k $n",
                                         "LTRIM $k $i $j",
                                         "LSET $k $i $e",
                                         "LRANGE $k 0 -1",
                                         "LRANGE $k $i $j",
                                         "LLEN $k",
                                         "LREM $k 0 $e",
                                         "BLPOP $k $o 0.05",
                                         "LINSERT $k BEFORE $e $e",
                                         "LMOVE $k $o LEFT RIGHT",
                                         "BLMOVE $k $o LEFT RIGHT 0.05",
                                         NULL};
static const char *const set_forms[] = {"SADD $k * $e",
                                        "SADD $k * $e",
                                        "SADD $k * $e",
                                        "SADD $k * $e",
                                        "SREM $k * $e",
                                        "SPOP $k",
                                        "SPOP $k",
                                        "SCARD $k",
                                        "SMEMBERS $k",
                                        "SMOVE $k $o $e",
                                        "SUNIONSTORE $k $k $o",
                                        NULL};
static const char *const hash_forms[] = {"HSET $k * $e $v", "HSET $k * $e $v", "HSET $k * $e $v",
                                         "HDEL $k * $e",    "HGET $k $e",      "HINCRBY $k $e $v",
                                         "HLEN $k",         "HGETALL $k",      NULL};
static const char *const timed_forms[] = {"HSETEX $k PX $m FIELDS $c * $e $v",
                                          "HSETEX $k PX $m FIELDS $c * $e $v",
                                          "HSETEX $k KEEPTTL FIELDS $c * $e $v",
                                          "HSETEX $k FNX PX $m FIELDS 1 $e $v",
                                          "HSETEX $k FXX FIELDS 1 $e $v",
                                          "HPEXPIRE $k $m FIELDS $c * $e",
                                          "HPEXPIRE $k $m NX FIELDS $c * $e",
                                          "HPEXPIRE $k $m XX FIELDS $c * $e",
                                          "HPERSIST $k FIELDS $c * $e",
                                          "HGETEX $k PX $m FIELDS $c * $e",
                                          "HGETEX $k PERSIST FIELDS $c * $e",
                                          "HGETDEL $k FIELDS $c * $e",
                                          "HSET $k * $e $v",
                                          "HSETNX $k $e $v",
                                          "RENAME $k $o",
                                          NULL};
static const char *const log_forms[] = {"PFADD $k * $e", "PFADD $k $e", "PFCOUNT $k", NULL};
static const char *const zset_forms[] = {"ZADD $k * $v $e",
                                         "ZADD $k * $v $e",
                                         "ZADD $k * $v $e",
                                         "ZADD $k * $v $e",
                                         "ZADD $k * $v $e",
                                         "ZINCRBY $k $v $e",
                                         "ZREM $k * $e",
                                         "ZPOPMIN $k $n",
                                         "ZSCORE $k $e",
                                         "ZRANK $k $e",
                                         "ZRANGE $k $i $j WITHSCORES",
                                         "ZREMRANGEBYRANK $k $i $i",
                                         NULL};
static const char *const stream_forms[] = {"XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XADD $k 1-* f $e",
                                           "XRANGE $k - +",
                                           "XDEL $k $x",
                                           "XTRIM $k MAXLEN $v",
                                           "XGROUP CREATE $k g 0 MKSTREAM",
                                           "XREADGROUP GROUP g $n COUNT $n STREAMS $k >",
                                           "XREADGROUP GROUP g $n COUNT $n STREAMS $k >",
                                           "XACK $k g * $x",
                                           "XACKDEL $k g DELREF IDS 1 $x",
                                           "XDELEX $k ACKED IDS 1 $x",
                                           "XCLAIM $k g $n 0 $x JUSTID",
                                           "XPENDING $k g",
                                           NULL};
static const char *const key_forms[] = {"DEL $k",       "SET $k $e",     "RENAME $k $o",
                                        "RENAME $k $o", "PEXPIRE $k $m", "PEXPIRE $k $m",
                                        "PERSIST $k",   "TYPE $k",       NULL};
static const char *const *const forms[] = {
    [NAIVE_NONE] = key_forms,  [NAIVE_LIST] = list_forms, [NAIVE_SET] = set_forms,
    [NAIVE_HASH] = hash_forms, [NAIVE_ZSET] = zset_forms, [NAIVE_STREAM] = stream_forms,
    [NAIVE_LOG] = log_forms};

/* ---- Families ---- */

static enum naive_type type_draw(struct sim *sim)
{
    return (enum naive_type)sim_draw(sim, NAIVE_LIST, NAIVE_STREAM);
}

static uint32_t family_new(struct sim *sim)
{
    struct sim_types *all = sim->jobs->types;
    bool has_timed_fields = sim_chance(sim, 300);
    enum naive_type type = has_timed_fields ? NAIVE_HASH : type_draw(sim);
    all->families = base_array_reserve(sim->allocator, all->families, &all->capacity,
                                       all->count + 1, sizeof(*all->families));
    all->families[all->count] =
        (struct family){.types = {type, type, sim_chance(sim, 200) ? NAIVE_LOG : type_draw(sim)},
                        .has_timed_fields = has_timed_fields};
    return (uint32_t)all->count++;
}

static struct family *family_of(const struct job *job)
{
    return &job->sim->jobs->types->families[job->types.family];
}

void types_init(struct sim *sim)
{
    sim->jobs->types = base_alloc_zero(sim->allocator, sizeof(struct sim_types));
    for (uint32_t i = 0; i < FAMILIES_OPEN; i++)
        sim->jobs->types->open[i] = family_new(sim);
}

void types_fini(struct sim *sim)
{
    struct sim_types *all = sim->jobs->types;
    for (struct family *family = all->families; family < all->families + all->count; family++) {
        for (size_t i = 0; i < family->count; i++) {
            base_builder_fini(&family->steps[i].commands);
            base_builder_fini(&family->steps[i].reply);
        }
        base_array_free(sim->allocator, family->steps, &family->capacity, sizeof(*family->steps));
    }
    base_array_free(sim->allocator, all->families, &all->capacity, sizeof(*all->families));
    base_free(sim->allocator, all, sizeof(*all));
}

/* ---- Steps ---- */

static struct orders_step *step_new(struct job *job)
{
    struct sim *sim = job->sim;
    struct family *family = family_of(job);
    family->steps = base_array_reserve(sim->allocator, family->steps, &family->capacity,
                                       family->count + 1, sizeof(*family->steps));
    family->steps[family->count] = (struct orders_step){
        .commands = base_builder_empty(sim->allocator),
        .reply = base_builder_empty(sim->allocator),
        .ticket = job->types.step + 1,
        .client = job->client->index,
        .keys = job->types.keys,
        .asked = ++sim->tick,
        .asked_us = sim->now_us,
        .outcome = HISTORY_UNKNOWN,
    };
    return &family->steps[family->count++];
}

static void text_keep(struct base_builder *to, const char *text)
{
    base_builder_append(to, base_bytes_of(text, strlen(text) + 1));
}

static void ended(struct job *job)
{
    struct family *family = family_of(job);
    struct orders_step *step = &family->steps[job->types.step];
    family->busy--;
    family->unknown += job->outcome == HISTORY_UNKNOWN;
    step->outcome = job->outcome;
    step->heard = ++job->sim->tick;
    if (job->outcome != HISTORY_OK)
        return;
    text_keep(&step->reply, job_words(job));
    if (strstr(job_words(job), "WRONGTYPE") != NULL)
        family->misfit = job->types.key + 1;
    job->sim->coverage->collection_steps++;
}

static bool sets_expiry(const char *commands)
{
    return strstr(commands, "PEXPIRE") != NULL || strstr(commands, " PX ") != NULL;
}

static void step_send(struct job *job, unsigned flags, void (*then)(struct job *job))
{
    job->types.step = (uint32_t)family_of(job)->count;
    text_keep(&step_new(job)->commands, job->commands);
    if (sets_expiry(job->commands)) {
        (void)step_new(job); /* The expiry itself. */
        family_of(job)->expiries++;
    }
    family_of(job)->busy++;
    job_send(job, flags | JOB_WORDS, then);
}

/* ---- Commands ---- */

/* In every fourth family all keys share a vnode, so RENAME hands their pages over. Many runs have only two families. */
static bool has_tag(const struct job *job)
{
    return (job->types.family + job->sim->options.seed) % 4 == 3;
}

static void key_write(struct job *job, uint32_t key, struct base_builder *out)
{
    job->types.keys |= 1u << key;
    base_builder_format(out, has_tag(job) ? "t:{c%u}.%u" : "t:c%u.%u", job->types.family, key);
}

static uint32_t name_count(const struct family *family)
{
    static_assert((int)TIMED_NAMES <= NAIVE_LOG_NAMES, "PFCOUNT is exact");
    return family->has_timed_fields        ? TIMED_NAMES
           : family->types[2] == NAIVE_LOG ? NAIVE_LOG_NAMES
                                           : NAMES;
}

static void word_draw(struct job *job, char letter, struct base_builder *out)
{
    struct family *family = family_of(job);
    uint32_t key = job->types.key;
    char word[NAIVE_WORD_SIZE];
    switch (letter) {
    case 'k':
        key_write(job, key, out);
        return;
    case 'o': /* Mostly the one with the same type. */
        key_write(job, key == 2 ? 0 : sim_chance(job->sim, 900) ? 1 - key : 2, out);
        return;
    case 'e':
        naive_word(NAIVE_NAME_FIRST + (int32_t)job_draw(job, name_count(family)), word);
        base_builder_text(out, word);
        family->elements++;
        return;
    case 'x':
        base_builder_format(out, "1-%u", job_draw(job, family->entries / 2 + 1));
        return;
    case 'j':
        base_builder_format(out, "-%u", 1 + job_draw(job, 14));
        return;
    default:
        base_builder_format(out, "%u",
                            letter == 'n'   ? 1 + job_draw(job, 9)
                            : letter == 'm' ? 1 + job_draw(job, 400)
                                            : job_draw(job, letter == 'i' ? 14 : 50));
    }
}

static void form_add(struct job *job, const char *form)
{
    struct base_builder text = base_builder_empty(job->sim->allocator);
    const char *repeated = strstr(form, " * ");
    uint32_t repeats = repeated != NULL ? job_draw(job, REPEATS_MAX) : 0;
    for (const char *at = form; *at != '\0';) {
        if (at == repeated)
            at += strlen(" *");
        if (*at == '$' && at[1] == 'c') {
            base_builder_format(&text, "%u", repeats + 1);
            at++;
        } else if (*at == '$') {
            word_draw(job, *++at, &text);
        } else {
            base_builder_append(&text, base_bytes_of(at, 1));
        }
        if (*++at == '\0' && repeats-- > 0)
            at = repeated;
    }
    /* A command that is too long for the step is left out. Its keys then order no steps. */
    if (strlen(job->commands) + text.size + sizeof(" ; ") < JOB_TEXT_SIZE)
        job_add(job, "%.*s", (int)text.size, (const char *)text.data);
    else
        job->types.keys = 0;
    family_of(job)->entries += strncmp(form, "XADD", 4) == 0;
    base_builder_fini(&text);
}

/* The model takes one SPOP and one expiry in a step. */
static bool is_allowed(const struct job *job, const char *form)
{
    if (sets_expiry(form))
        return !sets_expiry(job->commands) && family_of(job)->expiries < FAMILY_EXPIRIES_MAX;
    return strstr(form, "SPOP") == NULL || strstr(job->commands, "SPOP") == NULL;
}

static void command_draw(struct job *job)
{
    struct family *family = family_of(job);
    job->types.key = sim_chance(job->sim, 400) ? 0 : job_draw(job, NAIVE_KEYS);
    enum naive_type type = sim_chance(job->sim, 50)   ? NAIVE_NONE
                           : sim_chance(job->sim, 10) ? type_draw(job->sim)
                                                      : family->types[job->types.key];
    bool is_timed = type == NAIVE_HASH && family->has_timed_fields &&
                    job_has_level(job, CLUSTER_LEVEL_FIELDS) && sim_chance(job->sim, 450);
    const char *const *choices = is_timed ? timed_forms : forms[type];
    uint32_t count = 0;
    while (choices[count] != NULL)
        count++;
    const char *form = choices[job_draw(job, count)];
    if (has_tag(job) && job->types.key < 2 && sim_chance(job->sim, 100))
        form = "RENAME $k $o";
    if (is_allowed(job, form))
        form_add(job, form);
}

/* After a WRONGTYPE, the step's last key may have the wrong type. Every other time, this deletes it. */
static bool misfit_add(struct job *job)
{
    struct family *family = family_of(job);
    if (family->misfit == 0)
        return false;
    job->types.key = family->misfit - 1;
    family->misfit = 0;
    form_add(job, sim_chance(job->sim, 500) ? "DEL $k" : "TYPE $k");
    return true;
}

bool types_begin(struct job *job)
{
    struct sim *sim = job->sim;
    uint32_t *open = &sim->jobs->types->open[job_draw(job, FAMILIES_OPEN)];
    const struct family *family = &sim->jobs->types->families[*open];
    if (!job_is_served(job) || family->busy >= FAMILY_BUSY_MAX)
        return false;
    if (family->count >= FAMILY_STEPS_MAX || family->unknown >= FAMILY_UNKNOWN_MAX ||
        family->elements + STEP_ELEMENTS_MAX > NAIVE_ELEMENTS_MAX)
        *open = family_new(sim);
    job->types.family = *open;
    bool is_plain = sim_chance(sim, 500);
    for (uint32_t left = is_plain ? 1 : 1 + job_draw(job, STEP_COMMANDS_MAX);
         left > 0 || job->commands[0] == '\0'; left -= left > 0) {
        if (!misfit_add(job))
            command_draw(job);
    }
    bool blocks = strstr(job->commands, "BL") != NULL;
    step_send(job, (is_plain ? JOB_PLAIN : 0) | (blocks ? JOB_BLOCKS : 0), ended);
    return true;
}

/* ---- At rest ---- */

static void final_read(struct job *job)
{
    ended(job);
    job->types.key++;
    types_final(job);
}

/* Reads each key of each family, as whatever type it has. */
void types_final(struct job *job)
{
    static const char *const reads[] = {
        "LRANGE $k 0 -1", "SMEMBERS $k",   "HGETALL $k", "ZRANGE $k 0 -1 WITHSCORES",
        "XRANGE $k - +",  "XPENDING $k g", "PFCOUNT $k"};
    job->types.family += job->types.key / NAIVE_KEYS;
    job->types.key %= NAIVE_KEYS;
    job->types.keys = 0;
    if (job->types.family == job->sim->jobs->types->count)
        return;
    for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++)
        form_add(job, reads[i]);
    step_send(job, JOB_READS, final_read);
}

void types_check(struct sim *sim)
{
    const struct sim_types *all = sim->jobs->types;
    for (const struct family *at = all->families; at < all->families + all->count; at++) {
        size_t stuck;
        enum orders_verdict verdict = orders_search(sim->allocator, at->steps, at->count, &stuck);
        sim->coverage->families_judged += verdict == ORDERS_FOUND;
        sim->coverage->families_undecided += verdict == ORDERS_UNDECIDED;
        if (verdict == ORDERS_NONE)
            sim_fail(sim, "types", "no order explains that client %u sent %sat %llu us and got %s",
                     at->steps[stuck].client + 1, (const char *)at->steps[stuck].commands.data,
                     (unsigned long long)at->steps[stuck].asked_us,
                     (const char *)at->steps[stuck].reply.data);
    }
}
