#include "tests/sim/messages/record.h"

#include <string.h>

#include "tests/sim/jobs/jobs.h"
#include "tests/sim/sim.h"

#define ARRAY_FREE(sim, array)                                                                     \
    base_array_free((sim)->allocator, (array).list, &(array).capacity, sizeof(*(array).list))

void record_init(struct sim *sim, struct record *record)
{
    *record = (struct record){0};
    (void)RECORD_ADD(sim, record->keys);
    (void)RECORD_ADD(sim, record->commits);
    (void)RECORD_ADD(sim, record->messages);
    (void)RECORD_ADD(sim, record->connections);
}

void record_fini(struct sim *sim, struct record *record)
{
    for (size_t i = 0; i < record->connections.count; i++) {
        ARRAY_FREE(sim, record->connections.list[i].subscriptions);
        ARRAY_FREE(sim, record->connections.list[i].deliveries);
    }
    ARRAY_FREE(sim, record->keys);
    ARRAY_FREE(sim, record->commits);
    ARRAY_FREE(sim, record->messages);
    ARRAY_FREE(sim, record->connections);
}

/* ---- Names ---- */

const char *record_topic_name(enum record_topic topic)
{
    static const char events[] = "__keyspace@0__:" JOBS_KEY_PREFIX "m[px]*";
    static const char *const names[RECORD_TOPICS] = {"b0", "b1", "s0", "s1",    "q0",  "q1",
                                                     "q2", "q3", "b*", "q[01]", events};
    return names[topic];
}

const char *record_event_name(enum record_event event)
{
    static const char *const names[RECORD_EVENT_COUNT] = {"append", "incrby", "set", "expired"};
    return names[event];
}

static bool matches(enum record_topic topic, enum record_topic channel)
{
    return topic == channel || (topic == RECORD_BUSY_PATTERN && channel < RECORD_SHARD) ||
           (topic == RECORD_QUIET_PATTERN && channel >= RECORD_QUIET && channel < RECORD_QUIET + 2);
}

struct name {
    char text[64];
};

static struct name name_of(const struct record *record, uint32_t number)
{
    const struct record_message *message = &record->messages.list[number];
    struct name name;
    if (message->channel == RECORD_EVENTS)
        snprintf(name.text, sizeof(name.text), "`%s` of " JOBS_KEY_PREFIX "m%c%u",
                 record_event_name(message->event), (char)record->keys.list[message->key].kind,
                 message->key);
    else
        snprintf(name.text, sizeof(name.text), "#%u on %s", number,
                 record_topic_name(message->channel));
    return name;
}

static struct record_commit *commit_of(const struct record *record, uint32_t message)
{
    return &record->commits.list[record->messages.list[message].commit];
}

static struct record_use *use_of(const struct record *record, uint32_t commit, uint32_t key)
{
    struct record_use *uses = record->commits.list[commit].uses;
    return uses[0].key == key ? &uses[0] : &uses[1];
}

/* ---- While the clients run ---- */

static void note_first(uint64_t *tick, uint64_t now)
{
    *tick = *tick == 0 ? now : *tick;
}

void record_deliver(struct sim *sim, struct record *record, uint32_t connection,
                    struct record_delivery delivery)
{
    struct record_connection *to = &record->connections.list[connection];
    struct record_message *message = &record->messages.list[delivery.message];
    struct record_commit *commit = commit_of(record, delivery.message);
    if (!matches(delivery.topic, message->channel))
        sim_fail(sim, "pubsub", "subscriber %u gets %s for the topic %s", connection,
                 name_of(record, delivery.message).text, record_topic_name(delivery.topic));
    if (commit->replied != 0 && commit->replied < to->horizon)
        sim_fail(sim, "pubsub",
                 "subscriber %u gets %s after %s, which was published after its reply", connection,
                 name_of(record, delivery.message).text, name_of(record, to->latest).text);
    if (commit->asked > to->horizon) {
        to->horizon = commit->asked;
        to->latest = delivery.message;
    }
    sim->tick++;
    note_first(&message->heard, sim->tick);
    note_first(&commit->heard, sim->tick);
    note_first(&record->commits.list[commit->follows].told, sim->tick);
    *RECORD_ADD(sim, to->deliveries) = delivery;
    sim->coverage->arrivals_judged++;
    sim->coverage->events_delivered += message->channel == RECORD_EVENTS;
    sim->coverage->expiries_delivered += message->event == RECORD_EXPIRED;
}

/* ---- The final values ---- */

/* `rank` 0: the write has not taken effect. */
static void write_settle(struct sim *sim, struct record *record, uint32_t number, uint32_t key,
                         uint32_t rank)
{
    struct record_commit *commit = &record->commits.list[number];
    enum record_effect effect = rank != 0 ? RECORD_YES : RECORD_NO;
    if (commit->effect != RECORD_MAYBE && commit->effect != effect)
        sim_fail(sim, "pubsub",
                 "the final value of " JOBS_KEY_PREFIX
                 "m%c%u %s commit %05u, against its reply or its other key",
                 (char)record->keys.list[key].kind, key, rank != 0 ? "has" : "lacks", number);
    sim->coverage->unanswered_commits_judged += commit->effect == RECORD_MAYBE && rank != 0;
    commit->effect = effect;
    use_of(record, number, key)->rank = rank;
}

/* Writers get even ranks, and the readers between them odd ones. */
static void log_read(struct sim *sim, struct record *record, uint32_t number,
                     struct base_bytes value)
{
    const struct record_key *key = &record->keys.list[number];
    for (const uint32_t *commit = key->commits; commit < key->commits + key->commit_count;
         commit++) {
        struct record_use *use = use_of(record, *commit, number);
        char word[16];
        uint32_t rank = 0;
        snprintf(word, sizeof(word), "%05u", *commit);
        for (size_t at = 0; at + RECORD_WORD_SIZE <= value.size; at += RECORD_WORD_SIZE) {
            if (memcmp(value.data + at, word, RECORD_WORD_SIZE) == 0)
                rank = 2 + 2 * (uint32_t)(at / RECORD_WORD_SIZE);
        }
        if (use->writes)
            write_settle(sim, record, *commit, number, rank);
        else if (use->size >= 0)
            use->rank = 1 + 2 * (uint32_t)(use->size / RECORD_WORD_SIZE);
    }
}

static void event_settle(struct sim *sim, struct record *record, uint32_t key,
                         enum record_event event, uint32_t rank)
{
    uint32_t message = record->keys.list[key].events[event];
    if (message != 0)
        write_settle(sim, record, record->messages.list[message].commit, key, rank);
}

static bool is(struct base_bytes value, const char *text)
{
    return base_bytes_equal(value, base_bytes_text(text));
}

static void pair_read(struct sim *sim, struct record *record, uint32_t key, struct base_bytes value)
{
    event_settle(sim, record, key, RECORD_APPEND,
                 is(value, "21") ? 2 : (uint32_t)(is(value, "1") || is(value, "3")));
    event_settle(sim, record, key, RECORD_INCRBY,
                 is(value, "3") ? 2 : (uint32_t)(is(value, "2") || is(value, "21")));
}

/* The APPEND's reply tells whether it has met the live key. */
static void expiring_read(struct sim *sim, struct record *record, uint32_t number,
                          struct base_bytes value)
{
    const struct record_key *key = &record->keys.list[number];
    struct record_commit *set = commit_of(record, key->events[RECORD_SET]);
    struct record_commit *removal = commit_of(record, key->events[RECORD_EXPIRED]);
    use_of(record, record->messages.list[key->events[RECORD_SET]].commit, number)->rank = 1;
    removal->uses[0].rank = 3;
    if (key->events[RECORD_APPEND] != 0) {
        struct record_use *append =
            use_of(record, record->messages.list[key->events[RECORD_APPEND]].commit, number);
        append->rank = append->size == 2 ? 2 : append->size == 1 ? 4 : 0;
    }
    if (set->effect == RECORD_MAYBE && set->heard + removal->heard != 0)
        set->effect = RECORD_YES;
    if (value.size > 0 && value.data[0] == 'v') {
        event_settle(sim, record, number, RECORD_SET, 1);
        removal->effect = RECORD_NO;
    } else {
        removal->effect = set->effect;
    }
}

void record_read(struct sim *sim, struct record *record, uint32_t key, struct base_bytes value)
{
    enum record_kind kind = record->keys.list[key].kind;
    record->keys.list[key].is_read = true;
    if (kind == RECORD_LOG)
        log_read(sim, record, key, value);
    else if (kind == RECORD_PAIR)
        pair_read(sim, record, key, value);
    else
        expiring_read(sim, record, key, value);
}

/* ---- The checks at the end ---- */

/* The messages that one subscriber has received. */
struct look {
    struct sim *sim;
    const struct record *record;
    uint32_t number;
    const struct record_connection *connection;
    struct arrival {
        uint32_t topics;                       /* Bits. */
        uint32_t place;                        /* From 1 on. */
    } * arrivals;                              /* By message. */
    uint32_t *last_of_key, *last_of_publisher; /* Messages. */
};

static void commit_order_check(const struct look *look, uint32_t message)
{
    const struct record *record = look->record;
    const struct record_commit *commit = commit_of(record, message);
    if (commit->effect == RECORD_NO)
        sim_fail(look->sim, "pubsub", "subscriber %u has got %s, whose commit has had no effect",
                 look->number, name_of(record, message).text);
    for (const struct record_use *use = commit->uses; use < commit->uses + commit->use_count;
         use++) {
        uint32_t last = look->last_of_key[use->key];
        if (use->rank == 0)
            continue;
        if (last != 0 &&
            use->rank < use_of(record, record->messages.list[last].commit, use->key)->rank)
            sim_fail(look->sim, "pubsub",
                     "subscriber %u has got %s after %s, which has committed later on "
                     "the key " JOBS_KEY_PREFIX "m%c%u",
                     look->number, name_of(record, message).text, name_of(record, last).text,
                     (char)record->keys.list[use->key].kind, use->key);
        look->last_of_key[use->key] = message;
    }
}

/* A pipeline may run its commands on different keys in any order, so their events are left out. */
static void publisher_order_check(const struct look *look, uint32_t message)
{
    const struct record *record = look->record;
    const struct record_commit *commit = commit_of(record, message);
    uint32_t *last = &look->last_of_publisher[commit->publisher];
    if (commit->replied == 0 || record->messages.list[message].channel == RECORD_EVENTS)
        return;
    if (message < *last)
        sim_fail(look->sim, "pubsub",
                 "subscriber %u has got %s after %s, which the same connection has sent later",
                 look->number, name_of(record, message).text, name_of(record, *last).text);
    *last = message;
}

static void deliveries_check(const struct look *look)
{
    const struct record_connection *connection = look->connection;
    for (uint32_t i = 0; i < connection->deliveries.count; i++) {
        const struct record_delivery delivery = connection->deliveries.list[i];
        struct arrival *arrival = &look->arrivals[delivery.message];
        if ((arrival->topics >> delivery.topic & 1) != 0 ||
            (arrival->topics != 0 && arrival->place != i))
            sim_fail(look->sim, "pubsub", "subscriber %u has got %s twice", look->number,
                     name_of(look->record, delivery.message).text);
        *arrival = (struct arrival){arrival->topics | 1U << delivery.topic, i + 1};
        commit_order_check(look, delivery.message);
        publisher_order_check(look, delivery.message);
    }
}

static void same_order_check(const struct look *look, uint32_t number)
{
    const struct record_connection *other = &look->record->connections.list[number];
    uint32_t last = 0;
    for (size_t i = 0; i < other->deliveries.count; i++) {
        uint32_t message = other->deliveries.list[i].message;
        if (look->arrivals[message].place == 0)
            continue;
        if (look->arrivals[message].place < look->arrivals[last].place)
            sim_fail(look->sim, "pubsub",
                     "subscribers %u and %u have got %s and %s in different orders", look->number,
                     number, name_of(look->record, message).text, name_of(look->record, last).text);
        last = message;
    }
}

/* From when on no later message can arrive without it. A write succeeds even without a sequencer, and the subscribers of
 * its events are then closed only later. The same goes for a commit that was under way when the subscription began. So
 * their replies count only if the message is not lost. */
static uint64_t placed_at(const struct look *look, uint32_t number, uint64_t confirmed)
{
    const struct record_message *message = &look->record->messages.list[number];
    const struct record_commit *commit = commit_of(look->record, number);
    uint64_t at = message->heard != 0 ? message->heard : UINT64_MAX;
    bool counts = (message->channel != RECORD_EVENTS && commit->asked > confirmed) ||
                  message->heard != 0 || messages_are_planned(look->sim);
    return counts && commit->replied != 0 && commit->replied < at ? commit->replied : at;
}

/* Whether the commit has certainly taken effect after the tick: it was asked later, or a command that was has not seen it. */
static bool is_after(const struct record *record, const struct record_commit *commit, uint64_t tick)
{
    for (const struct record_use *use = commit->uses;
         commit->asked < tick && use < commit->uses + commit->use_count; use++) {
        const struct record_key *key = &record->keys.list[use->key];
        for (const uint32_t *other = key->commits; other < key->commits + key->commit_count;
             other++) {
            uint32_t rank = use_of(record, *other, use->key)->rank;
            if (rank != 0 && rank < use->rank && record->commits.list[*other].asked > tick)
                return true;
        }
    }
    return commit->asked > tick;
}

static bool subscription_check(const struct look *look,
                               const struct record_subscription *subscription, bool is_late)
{
    const struct record *record = look->record;
    uint64_t horizon = subscription->has_ended ? subscription->horizon : look->connection->horizon;
    bool lasts = !subscription->has_ended && !look->connection->is_closed, is_whole = true;
    for (uint32_t i = 1; i < record->messages.count; i++) {
        const struct record_commit *commit = commit_of(record, i);
        if (!matches(subscription->topic, record->messages.list[i].channel) ||
            (look->arrivals[i].topics >> subscription->topic & 1) != 0 ||
            (commit->effect != RECORD_YES && commit->heard == 0) ||
            !is_after(record, commit, subscription->confirmed))
            continue;
        if (placed_at(look, i, subscription->confirmed) < horizon)
            sim_fail(look->sim, "pubsub",
                     "subscriber %u of %s on router %u has missed %s, and has got later messages",
                     look->number, record_topic_name(subscription->topic),
                     look->connection->router + 1, name_of(record, i).text);
        if (subscription->is_left && commit->replied != 0 &&
            commit->replied < subscription->unsubscribed)
            sim_fail(look->sim, "pubsub",
                     "subscriber %u of %s on router %u has missed %s, and could unsubscribe",
                     look->number, record_topic_name(subscription->topic),
                     look->connection->router + 1, name_of(record, i).text);
        if (lasts && is_late)
            sim_fail(look->sim, "pubsub",
                     "subscriber %u of %s on router %u has missed %s, and is still connected",
                     look->number, record_topic_name(subscription->topic),
                     look->connection->router + 1, name_of(record, i).text);
        is_whole &= !lasts;
    }
    return is_whole;
}

static bool connection_check(struct sim *sim, const struct record *record, uint32_t number,
                             bool is_late)
{
    const size_t arrivals_size = record->messages.count * sizeof(struct arrival);
    const size_t lasts_size = (record->keys.count + record->connections.count) * sizeof(uint32_t);
    struct look look = {.sim = sim,
                        .record = record,
                        .number = number,
                        .connection = &record->connections.list[number],
                        .arrivals = base_alloc_zero(sim->allocator, arrivals_size),
                        .last_of_key = base_alloc_zero(sim->allocator, lasts_size)};
    bool is_whole = true;
    look.last_of_publisher = look.last_of_key + record->keys.count;
    deliveries_check(&look);
    for (uint32_t other = 1; other < number; other++)
        same_order_check(&look, other);
    for (size_t i = 0; i < look.connection->subscriptions.count; i++)
        is_whole &= subscription_check(&look, &look.connection->subscriptions.list[i], is_late);
    base_free(sim->allocator, look.arrivals, arrivals_size);
    base_free(sim->allocator, look.last_of_key, lasts_size);
    return is_whole;
}

static void visibility_check(struct sim *sim, const struct record *record, uint32_t number)
{
    const struct record_key *key = &record->keys.list[number];
    for (uint32_t i = 0; i < key->commit_count; i++) {
        const struct record_commit *commit = &record->commits.list[key->commits[i]];
        uint64_t heard = commit->heard != 0 || commit->replied == 0 ? commit->heard : commit->told;
        for (uint32_t k = i + 1; heard != 0 && k < key->commit_count; k++) {
            uint32_t rank = use_of(record, key->commits[k], number)->rank;
            if (record->commits.list[key->commits[k]].asked > heard && rank != 0 &&
                rank < use_of(record, key->commits[i], number)->rank)
                sim_fail(sim, "pubsub",
                         "commit %05u has not seen commit %05u in " JOBS_KEY_PREFIX
                         "m%c%u, whose message had arrived",
                         key->commits[k], key->commits[i], (char)key->kind, number);
        }
    }
}

bool record_check(struct sim *sim, const struct record *record, bool is_late)
{
    bool is_whole = true;
    for (uint32_t i = 1; i < record->keys.count; i++)
        visibility_check(sim, record, i);
    for (uint32_t i = 1; i < record->connections.count; i++) {
        if (record->connections.list[i].subscriptions.count > 0)
            is_whole &= connection_check(sim, record, i, is_late);
    }
    return is_whole;
}
