#include "tests/sim/messages/messages.h"

#include <stdarg.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/wire/bundle.h"
#include "lib/wire/publisher.h"
#include "router/libtorc/client.h"
#include "shard/machine/txn/txn.h"
#include "tests/sim/faults.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/messages/record.h"
#include "tests/sim/network.h"
#include "tests/sim/resp.h"
#include "tests/sim/sim.h"

enum {
    HOT_KEYS = 3,
    PIPELINE_MAX = 4,
    ASKED_MAX = 8 * PIPELINE_MAX,
    COMMITS_MAX = 99000, /* Their numbers have RECORD_WORD_SIZE digits. */
    LIFE_MS_MAX = 300,
    /* Subscribers want this channel only while the other router is cut off. Its lease may then still be valid. */
    LEASE_CHANNEL = RECORD_BUSY_PATTERN - 1,
    REMOVAL_FAULTS_PER_MILLE = 40,
    END_STEP_US = 500000,
    /* From rest until the last message or the closing of its subscriber: a term, a silent session, and a margin. */
    DUE_US = 15000000,
    END_US_MAX = 300000000,
};

#define KEY_FORMAT JOBS_KEY_PREFIX "m%c%u"

enum role { ROLE_STATUS, ROLE_COMMIT, ROLE_READ, ROLE_SUBSCRIBE, ROLE_UNSUBSCRIBE, ROLE_SETTING };

struct asked {
    enum role role;
    uint32_t number; /* The commit, key or topic. */
};

struct probe {
    uint32_t life; /* That of the router in which it has connected. 0: it is not connected. */
    uint32_t connection, number; /* The router's, and the record's. */
    bool is_paused;
    struct libtorc_call *call; /* Takes the place of the connection in a program with libtorc. */
    struct asked asked[ASKED_MAX];
    uint32_t asked_count, heard_count;
    uint32_t topics; /* Bits of those that are confirmed, until their end is confirmed too. */
};

struct sim_messages {
    struct record record;
    struct probe probes[SIM_ROUTERS_MAX][MESSAGES_PROBES];
    struct base_builder out;
    uint32_t logs[HOT_KEYS];
    uint32_t pair, expiring; /* Keys that wait for their second write. 0: there is none. */
    uint32_t lasting_topics; /* Bits of those that each router's first subscriber keeps. */
    uint64_t step_us;
    bool
        has_quiet_router; /* It publishes nothing, so that no loss of its own closes its subscribers. */
    enum { SETTING, RUNNING, STOPPED, READING, ENDED } stage;
    const char
        *setting;   /* The value of notify-keyspace-events that is to be set. NULL: it is set. */
    struct outage { /* No message of one type reaches or leaves these processes. */
        uint32_t place, other_place;
        uint8_t type;
        uint64_t until_us;
    } outage;
    uint64_t delay_us;      /* For the writes that the second router sends now. */
    bool has_quiet_routers; /* No router publishes. */
    bool toggles_events;    /* Subscribers often begin and end their subscriptions of events. */
    bool reloads;           /* The first publisher is to read all hot keys. */
};

bool messages_are_planned(const struct sim *sim)
{
    return sim->options.narrowing.messages && sim_has(sim, SIM_FAULT_drains) &&
           (sim->options.faults & ~SIM_FAULTS_PLANNED) == 0;
}

static uint32_t draw(struct sim *sim, uint32_t count)
{
    return (uint32_t)sim_draw(sim, 0, count - 1);
}

static struct record_commit *commit_at(const struct sim *sim, uint32_t number)
{
    return &sim->messages->record.commits.list[number];
}

static struct record_key *key_at(const struct sim *sim, uint32_t number)
{
    return &sim->messages->record.keys.list[number];
}

static struct record_connection *connection_of(const struct sim *sim, const struct probe *probe)
{
    return &sim->messages->record.connections.list[probe->number];
}

static uint32_t number_in(struct base_bytes text, size_t from)
{
    uint32_t number = 0;
    for (size_t i = from; i < text.size; i++)
        number = 10 * number + (uint32_t)(text.data[i] - '0');
    return number;
}

static void trace(const struct sim *sim, const struct probe *probe, const char *verb,
                  struct base_bytes text)
{
    if (!sim->trace)
        return;
    printf("%12llu p%-3u r%u %s ", (unsigned long long)sim->now_us, probe->number,
           connection_of(sim, probe)->router + 1, verb);
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] != '\r')
            putchar(text.data[i] == '\n' ? ' ' : text.data[i]);
    }
    putchar('\n');
}

__attribute__((format(printf, 4, 5))) static void ask(struct sim *sim, struct probe *probe,
                                                      struct asked asked, const char *format, ...)
{
    char words[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(words, sizeof(words), format, arguments);
    va_end(arguments);
    TORC_ASSERT(probe->asked_count < ASKED_MAX);
    probe->asked[probe->asked_count++] = asked;
    base_builder_format(&sim->messages->out, "%s\r\n", words);
    trace(sim, probe, "asks", base_bytes_text(words));
}

/* ---- Entries of the record ---- */

static uint32_t commit_new(struct sim *sim, const struct probe *probe)
{
    struct record *record = &sim->messages->record;
    *RECORD_ADD(sim, record->commits) =
        (struct record_commit){.asked = ++sim->tick, .publisher = probe->number};
    return (uint32_t)record->commits.count - 1;
}

static uint32_t key_new(struct sim *sim, enum record_kind kind)
{
    struct record *record = &sim->messages->record;
    RECORD_ADD(sim, record->keys)->kind = kind;
    return (uint32_t)record->keys.count - 1;
}

static uint32_t message_new(struct sim *sim, struct record_message message)
{
    struct record *record = &sim->messages->record;
    *RECORD_ADD(sim, record->messages) = message;
    return (uint32_t)record->messages.count - 1;
}

static void use_add(struct sim *sim, uint32_t number, uint32_t key, bool writes)
{
    struct record_commit *commit = commit_at(sim, number);
    commit->uses[commit->use_count++] = (struct record_use){key, writes, -1 /* size */, 0};
    key_at(sim, key)->commits[key_at(sim, key)->commit_count++] = number;
}

static void event_add(struct sim *sim, uint32_t commit, uint32_t key, enum record_event event)
{
    use_add(sim, commit, key, true /* writes */);
    key_at(sim, key)->events[event] = message_new(
        sim, (struct record_message){
                 .commit = commit, .channel = RECORD_EVENTS, .key = key, .event = event});
}

/* A hot key is replaced when it is full, so that its value stays below the smallest limit. */
static uint32_t log_use(struct sim *sim, uint32_t commit, uint32_t hot, bool writes)
{
    uint32_t *key = &sim->messages->logs[hot % HOT_KEYS];
    if (*key == 0 || key_at(sim, *key)->commit_count == RECORD_USES_MAX)
        *key = key_new(sim, RECORD_LOG);
    use_add(sim, commit, *key, writes);
    return *key;
}

/* Chooses a write whose event is checked. The two writes of a pair follow each other closely, so that they race. */
static struct record_message event_draw(struct sim *sim, const struct probe *probe, uint32_t commit)
{
    struct sim_messages *all = sim->messages;
    struct record_message write = {.event = RECORD_APPEND};
    if (all->pair != 0) {
        write = (struct record_message){.key = all->pair, .event = RECORD_INCRBY};
        all->pair = 0;
    } else if (all->expiring != 0 && sim_chance(sim, 300)) {
        write.key = all->expiring;
        all->expiring = 0;
    } else if (sim_chance(sim, 400)) {
        write.key = all->pair = key_new(sim, RECORD_PAIR);
    } else {
        write = (struct record_message){.key = key_new(sim, RECORD_EXPIRING), .event = RECORD_SET};
        event_add(sim, commit_new(sim, probe), write.key, RECORD_EXPIRED);
    }
    event_add(sim, commit, write.key, write.event);
    return write;
}

static uint32_t life_ms_draw(struct sim *sim)
{
    return 1 + draw(sim, sim_chance(sim, 500) ? LIFE_MS_MAX / 10 : LIFE_MS_MAX);
}

/* ---- Publishers ---- */

struct words {
    char text[32];
};

static struct words publish_words(struct sim *sim, uint32_t commit, enum record_topic channel)
{
    uint32_t number =
        message_new(sim, (struct record_message){.commit = commit, .channel = channel});
    struct words words;
    snprintf(words.text, sizeof(words.text), "%s %s #%u",
             channel >= RECORD_SHARD && channel < RECORD_QUIET ? "SPUBLISH" : "PUBLISH",
             record_topic_name(channel), number);
    return words;
}

static struct words publish_draw(struct sim *sim, uint32_t commit)
{
    return publish_words(sim, commit,
                         draw(sim, sim_chance(sim, 400) ? RECORD_SHARD : RECORD_BUSY_PATTERN));
}

/* The other publishers of a router that is cut off soon wait for the sequencer. */
static void lease_user_ask(struct sim *sim, struct probe *probe)
{
    const struct asked asked = {ROLE_COMMIT, commit_new(sim, probe)};
    ask(sim, probe, asked, "%s",
        publish_words(sim, asked.number, (enum record_topic)LEASE_CHANNEL).text);
}

static void log_ask(struct sim *sim, struct probe *probe, struct asked asked, uint32_t hot)
{
    bool writes = sim_chance(sim, 650);
    uint32_t key = log_use(sim, asked.number, hot, writes);
    if (writes)
        ask(sim, probe, asked, "APPEND " KEY_FORMAT " %05u", RECORD_LOG, key, asked.number);
    else
        ask(sim, probe, asked, "STRLEN " KEY_FORMAT, RECORD_LOG, key);
}

static void reload_ask(struct sim *sim, struct probe *probe)
{
    sim->messages->reloads = false;
    for (uint32_t hot = 0; hot < HOT_KEYS; hot++) {
        const struct asked asked = {ROLE_COMMIT, commit_new(sim, probe)};
        ask(sim, probe, asked, "STRLEN " KEY_FORMAT, RECORD_LOG,
            log_use(sim, asked.number, hot, false /* writes */));
    }
}

static void event_ask(struct sim *sim, struct probe *probe, struct asked asked)
{
    struct record_message write = event_draw(sim, probe, asked.number);
    char kind = (char)key_at(sim, write.key)->kind;
    if (write.event == RECORD_SET)
        ask(sim, probe, asked, "SET " KEY_FORMAT " v PX %u", kind, write.key, life_ms_draw(sim));
    else if (write.event == RECORD_APPEND)
        ask(sim, probe, asked, "APPEND " KEY_FORMAT " 1", kind, write.key);
    else
        ask(sim, probe, asked, "INCRBY " KEY_FORMAT " 2", kind, write.key);
}

static void multi_ask(struct sim *sim, struct probe *probe, uint32_t commit)
{
    const struct asked status = {ROLE_STATUS, commit};
    uint32_t hot = draw(sim, HOT_KEYS);
    if (sim_chance(sim, 100))
        ask(sim, probe, status, "WATCH " KEY_FORMAT, RECORD_LOG, sim->messages->logs[hot]);
    ask(sim, probe, status, "MULTI");
    log_ask(sim, probe, status, hot);
    if (sim_chance(sim, 400))
        log_ask(sim, probe, status, hot + 1);
    else if (sim->options.has_events && sim_chance(sim, 300))
        event_ask(sim, probe, status);
    do
        ask(sim, probe, status, "%s", publish_draw(sim, commit).text);
    while (probe->asked_count % 4 == 0 && sim_chance(sim, 500));
    ask(sim, probe, (struct asked){ROLE_COMMIT, commit}, "EXEC");
}

/* The router learns only from the run that a script publishes, and for some scripts also which keys they use. */
static void script_ask(struct sim *sim, struct probe *probe, uint32_t commit)
{
    static const char script[] =
        "local r = {} for i = 5, #ARGV, 2 do r[#r + 1] = ARGV[i] == 'r' and "
        "redis.call('strlen', ARGV[i + 1]) or redis.call('append', ARGV[i + 1], ARGV[4]) end "
        "redis.call(ARGV[1], ARGV[2], ARGV[3]) return r";
    char keys[64] = "", uses[64] = "";
    uint32_t hot = draw(sim, HOT_KEYS), count = 1 + draw(sim, 2);
    for (uint32_t i = 0; i < count; i++) {
        bool writes = sim_chance(sim, 650);
        uint32_t key = log_use(sim, commit, hot + i, writes);
        snprintf(keys + strlen(keys), sizeof(keys) / 2, " " KEY_FORMAT, RECORD_LOG, key);
        snprintf(uses + strlen(uses), sizeof(uses) / 2, " %c " KEY_FORMAT, writes ? 'w' : 'r',
                 RECORD_LOG, key);
    }
    bool declares = sim_chance(sim, 700);
    ask(sim, probe, (struct asked){ROLE_COMMIT, commit}, "EVAL \"%s\" %u%s %s %05u%s", script,
        declares ? count : 0, declares ? keys : "", publish_draw(sim, commit).text, commit, uses);
}

static void publisher_ask(struct sim *sim, struct probe *probe)
{
    uint32_t before = 0;
    for (uint32_t count = sim_chance(sim, 600) ? 1 : 1 + draw(sim, PIPELINE_MAX); count > 0;
         count--) {
        const struct asked asked = {ROLE_COMMIT, commit_new(sim, probe)};
        uint32_t kind =
            sim->messages->pair != 0 ? 10 : draw(sim, sim->options.has_events ? 14 : 10);
        if (kind < 4) {
            commit_at(sim, asked.number)->follows = before;
            ask(sim, probe, asked, "%s", publish_draw(sim, asked.number).text);
        } else if (kind < 6) {
            multi_ask(sim, probe, asked.number);
        } else if (kind < 8) {
            script_ask(sim, probe, asked.number);
        } else if (kind < 10) {
            log_ask(sim, probe, asked, draw(sim, HOT_KEYS));
        } else {
            event_ask(sim, probe, asked);
        }
        before = asked.number;
    }
}

static void commit_succeed(struct sim *sim, uint32_t number)
{
    struct record_commit *commit = commit_at(sim, number);
    commit->effect = RECORD_YES;
    commit->replied = ++sim->tick;
    for (const struct record_use *use = commit->uses; use < commit->uses + commit->use_count;
         use++) {
        const struct record_key *key = key_at(sim, use->key);
        if (key->kind == RECORD_EXPIRING && key->events[RECORD_APPEND] == 0)
            sim->messages->expiring = use->key;
    }
}

static bool element_next(struct base_bytes *rest, struct resp_reply *ret_element)
{
    size_t size;
    if (resp_read(*rest, ret_element, &size) != RESP_WHOLE)
        return false;
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

static void commit_take(struct sim *sim, uint32_t number, const struct resp_reply *reply)
{
    struct record_commit *commit = commit_at(sim, number);
    struct base_bytes rest = reply->bytes;
    struct resp_reply element;
    if (reply->type == '-' || reply->nil) {
        if (reply->nil || !resp_begins(reply->bytes, "UNKNOWN"))
            commit->effect = RECORD_NO;
        return;
    }
    if (reply->type == ':')
        commit->uses[0].size = reply->number;
    for (uint32_t i = 0; reply->type == '*' && element_next(&rest, &element); i++) {
        if (element.type == '-')
            sim_fail(sim, "pubsub", "a command of commit %05u fails: %.*s", number,
                     (int)element.bytes.size, (const char *)element.bytes.data);
        if (i < commit->use_count)
            commit->uses[i].size = element.number;
    }
    commit_succeed(sim, number);
}

/* ---- Programs with libtorc ---- */

static void library_write(struct sim *sim, struct sim_router *router, struct probe *probe)
{
    uint32_t commit = commit_new(sim, probe);
    struct record_message write = event_draw(sim, probe, commit);
    struct wire_op op = {.type = WIRE_OP_APPEND, .value = base_bytes_text("1")};
    char name[32];
    uint8_t encoded[128];
    if (write.event == RECORD_INCRBY)
        op = (struct wire_op){.type = WIRE_OP_ADD, .a = 2};
    else if (write.event == RECORD_SET)
        op = (struct wire_op){.type = WIRE_OP_PUT,
                              .value = base_bytes_text("v"),
                              .expiry_mode = WIRE_EXPIRY_RELATIVE,
                              .b = life_ms_draw(sim)};
    snprintf(name, sizeof(name), KEY_FORMAT, (char)key_at(sim, write.key)->kind, write.key);
    op.key = base_bytes_text(name);
    trace(sim, probe, record_event_name(write.event), op.key);
    probe->asked[0] = (struct asked){ROLE_COMMIT, commit};
    probe->asked_count = 1;
    probe->call =
        libtorc_call_new(base_bytes_of(encoded, wire_op_write(encoded, sizeof(encoded), &op)), 1);
    probe->call->deadline_us = sim->now_us + sim->options.request_timeout_ms * UINT64_C(1000);
    probe->call->context = probe;
    probe->call->writes = true;
    sim_router_add_call(sim, router, probe->call);
}

bool messages_hear(struct sim *sim, const struct libtorc_call *call)
{
    for (uint32_t i = 0; sim->messages != NULL && i < MESSAGES_PUBLISHERS; i++) {
        struct probe *probe = &sim->messages->probes[SIM_ROUTERS_MAX - 1][i];
        if (call->context != probe)
            continue;
        struct record_commit *commit = commit_at(sim, probe->asked[probe->heard_count++].number);
        enum torc_outcome outcome = torc_reply_outcome(call->reply);
        trace(sim, probe, "hears",
              base_bytes_text(torc_status_name(torc_reply_status(call->reply))));
        if (outcome == TORC_HAPPENED) {
            commit->uses[0].size = torc_reply_result(call->reply, 0)->number;
            commit_succeed(sim, probe->asked[0].number);
            sim->coverage->library_events++;
        } else if (outcome == TORC_DID_NOT_HAPPEN) {
            commit->effect = RECORD_NO;
        }
        return true;
    }
    return false;
}

/* ---- Entries ---- */

/* A removal is under way for only a moment, so faults at random times would rarely replace its leader. */
static void removal_meet(struct sim *sim, uint32_t group)
{
    if (sim_has(sim, SIM_FAULT_pauses) && !sim->healed && sim->now_us >= sim->quiet_until_us &&
        sim_chance(sim, REMOVAL_FAULTS_PER_MILLE))
        sim_push(sim, (struct sim_event){
                          .at_us = sim->now_us + 1, .type = SIM_MESSAGES, .place = group});
}

void messages_note_proposed(struct sim *sim, uint32_t group, const struct wire_request *request)
{
    static const char prefix[] = JOBS_KEY_PREFIX "mx";
    if (sim->messages != NULL && (request->flags & WIRE_REQUEST_INTERNAL) != 0 &&
        !shard_op_is_txn(request->ops.data[0]) &&
        memmem(request->ops.data, request->ops.size, prefix, strlen(prefix)) != NULL)
        removal_meet(sim, group);
}

/* ---- Subscribers ---- */

static void topic_ask(struct sim *sim, struct probe *probe, enum record_topic topic)
{
    struct record_connection *connection = connection_of(sim, probe);
    bool ends = (probe->topics >> topic & 1) != 0;
    for (size_t i = 0; i < connection->subscriptions.count; i++) {
        struct record_subscription *at = &connection->subscriptions.list[i];
        if (at->topic == topic && !at->has_ended)
            *at = (struct record_subscription){
                topic, at->confirmed, true, connection->horizon, ++sim->tick, false /* is_left */};
    }
    ask(sim, probe, (struct asked){ends ? ROLE_UNSUBSCRIBE : ROLE_SUBSCRIBE, topic},
        "%s%sSUBSCRIBE %s",
        topic >= RECORD_BUSY_PATTERN                    ? "P"
        : topic >= RECORD_SHARD && topic < RECORD_QUIET ? "S"
                                                        : "",
        ends ? "UN" : "", record_topic_name(topic));
}

static bool is_cut_off(const struct sim *sim, uint32_t router)
{
    for (uint32_t node = 0; node < sim->options.nodes; node++) {
        if (sim->cut[node][SIM_NODES_MAX + router])
            return true;
    }
    return false;
}

/* All subscribers have a busy channel, whose messages show that they have missed an earlier one. */
static void subscriber_ask(struct sim *sim, struct probe *probe, bool is_lasting)
{
    uint32_t lacking = (is_lasting ? sim->messages->lasting_topics : 1) & ~probe->topics;
    uint32_t count = sim->options.has_events ? RECORD_TOPICS : RECORD_EVENTS;
    for (enum record_topic topic = 0; topic < count; topic++) {
        if ((lacking >> topic & 1) != 0)
            topic_ask(sim, probe, topic);
    }
    if (!is_lasting && is_cut_off(sim, 1 - connection_of(sim, probe)->router) !=
                           ((probe->topics >> LEASE_CHANNEL & 1) != 0))
        topic_ask(sim, probe, (enum record_topic)LEASE_CHANNEL);
    if (probe->asked_count > 0 || is_lasting || !sim_chance(sim, 150))
        return;
    enum record_topic topic =
        sim->messages->toggles_events ? RECORD_EVENTS : 1 + draw(sim, count - 1);
    if ((probe->topics >> topic & 1) != 0 || __builtin_popcount(probe->topics) < 3)
        topic_ask(sim, probe, topic);
}

/* 0: the event is not checked. */
static uint32_t event_find(struct sim *sim, struct base_bytes channel, struct base_bytes text)
{
    uint32_t key = number_in(channel, strlen("__keyspace@0__:" JOBS_KEY_PREFIX "mx"));
    enum record_event event = 0;
    if (base_bytes_equal(text, base_bytes_text("expire")) ||
        base_bytes_equal(text, base_bytes_text("persist")))
        return 0;
    while (event < RECORD_EVENT_COUNT &&
           !base_bytes_equal(text, base_bytes_text(record_event_name(event))))
        event++;
    if (event == RECORD_EVENT_COUNT || key >= sim->messages->record.keys.count ||
        key_at(sim, key)->events[event] == 0)
        sim_fail(sim, "pubsub", "no command has caused the event `%.*s` on %.*s", (int)text.size,
                 (const char *)text.data, (int)channel.size, (const char *)channel.data);
    return key_at(sim, key)->events[event];
}

/* False: the array is a reply. */
static bool message_take(struct sim *sim, const struct probe *probe, struct base_bytes rest)
{
    struct resp_reply words[4];
    size_t count = 0;
    while (count < 4 && element_next(&rest, &words[count]))
        count++;
    if (count < 3 || words[2].type != '$')
        return false;
    enum record_topic topic = 0;
    while (topic < RECORD_TOPICS &&
           !base_bytes_equal(words[1].bytes, base_bytes_text(record_topic_name(topic))))
        topic++;
    struct base_bytes text = words[count - 1].bytes;
    uint32_t message =
        topic == RECORD_EVENTS ? event_find(sim, words[2].bytes, text) : number_in(text, 1);
    if ((probe->topics >> topic & 1) == 0 || message >= sim->messages->record.messages.count)
        sim_fail(sim, "pubsub", "subscriber %u gets %.*s without a subscription", probe->number,
                 (int)text.size, (const char *)text.data);
    if (message != 0)
        record_deliver(sim, &sim->messages->record, probe->number,
                       (struct record_delivery){message, topic});
    return true;
}

/* ---- Connections ---- */

static bool subscribes(const struct sim *sim, const struct sim_router *router,
                       const struct probe *probe)
{
    return probe - sim->messages->probes[router->index] >= MESSAGES_PUBLISHERS;
}

/* All messages from before an UNSUBSCRIBE are due ahead of its reply. */
static void subscription_end(struct record_connection *connection, enum record_topic topic)
{
    for (size_t i = 0; i < connection->subscriptions.count; i++) {
        struct record_subscription *at = &connection->subscriptions.list[i];
        if (at->topic == topic) {
            at->horizon = at->unsubscribed;
            at->is_left = true;
        }
    }
}

static void reply_take(struct sim *sim, struct probe *probe, const struct resp_reply *reply)
{
    if (probe->heard_count == probe->asked_count)
        sim_fail(sim, "resp", "connection %u gets a reply without a command", probe->number);
    const struct asked asked = probe->asked[probe->heard_count++];
    if (asked.role == ROLE_COMMIT)
        commit_take(sim, asked.number, reply);
    if (reply->type == '-')
        return;
    if (asked.role == ROLE_SETTING)
        sim->messages->setting = NULL;
    if (asked.role == ROLE_READ)
        record_read(sim, &sim->messages->record, asked.number, reply->bytes);
    if (asked.role == ROLE_SUBSCRIBE || asked.role == ROLE_UNSUBSCRIBE)
        probe->topics ^= 1U << asked.number;
    if (asked.role == ROLE_UNSUBSCRIBE)
        subscription_end(connection_of(sim, probe), asked.number);
    if (asked.role == ROLE_SUBSCRIBE)
        *RECORD_ADD(sim, connection_of(sim, probe)->subscriptions) =
            (struct record_subscription){.topic = asked.number, .confirmed = ++sim->tick};
}

static void probe_close(struct sim *sim, struct probe *probe)
{
    trace(sim, probe, "is closed", base_bytes_of(NULL, 0));
    connection_of(sim, probe)->is_closed = true;
    *probe = (struct probe){0};
}

bool messages_act(struct sim *sim, struct sim_router *router, const struct router_action *action)
{
    struct probe *probe = sim->messages->probes[router->index], *end = probe + MESSAGES_PROBES;
    while (probe < end && (probe->life != router->life || probe->connection != action->connection))
        probe++;
    TORC_ASSERT(probe < end);
    if (action->type == ROUTER_CLOSE) {
        bool is_unexpected = router->stop == SIM_ROUTER_SERVES && sim->messages->stage != ENDED;
        if (is_unexpected && (!subscribes(sim, router, probe) || messages_are_planned(sim)))
            sim_fail(sim, "pubsub", "router %u closes %s %u", router->index + 1,
                     subscribes(sim, router, probe) ? "amid planned work subscriber" : "publisher",
                     probe->number);
        sim->coverage->subscribers_closed += is_unexpected;
        probe_close(sim, probe);
        return false;
    }
    if (action->type != ROUTER_WRITE) {
        probe->is_paused = action->type == ROUTER_PAUSE;
        return false;
    }
    for (struct base_bytes rest = action->bytes; rest.size > 0;) {
        struct base_bytes before = rest;
        struct resp_reply reply;
        if (!element_next(&rest, &reply))
            sim_fail(sim, "resp", "connection %u gets bytes that are no reply", probe->number);
        trace(sim, probe, "hears", base_bytes_of(before.data, before.size - rest.size));
        if (!subscribes(sim, router, probe) || reply.type != '*' ||
            !message_take(sim, probe, reply.bytes))
            reply_take(sim, probe, &reply);
    }
    return router_connection_written(router->whole, probe->connection);
}

static void probe_open(struct sim *sim, struct sim_router *router, struct probe *probe)
{
    static const struct router_peer peer = {"127.0.0.1:1025", "127.0.0.1:7379"};
    struct record *record = &sim->messages->record;
    *probe = (struct probe){.life = router->life, .number = (uint32_t)record->connections.count};
    RECORD_ADD(sim, record->connections)->router = router->index;
    if (!router->is_whole)
        return;
    sim_router_on_event(sim, router);
    if (router_connection_opened(router->whole, &peer, &probe->connection) != TORC_OK)
        probe_close(sim, probe); /* Closed connections with commands under way keep their places. */
}

/* An expiry that is still ahead would change the keys while other checkers count them. */
static void reads_ask(struct sim *sim, struct probe *probe)
{
    for (uint32_t i = 1; i < sim->messages->record.keys.count && probe->asked_count < ASKED_MAX;
         i++) {
        const struct record_key *key = key_at(sim, i);
        if (!key->is_read)
            ask(sim, probe, (struct asked){ROLE_READ, i},
                key->kind == RECORD_EXPIRING ? "GETEX " KEY_FORMAT " PERSIST" : "GET " KEY_FORMAT,
                (char)key->kind, i);
    }
}

static void probe_ask(struct sim *sim, struct sim_router *router, struct probe *probe)
{
    struct sim_messages *all = sim->messages;
    struct probe *first = all->probes[router->index];
    probe->asked_count = probe->heard_count = 0;
    if (all->stage == READING && probe == all->probes[0])
        reads_ask(sim, probe);
    if (all->setting != NULL && probe == all->probes[0])
        ask(sim, probe, (struct asked){ROLE_SETTING, 0}, "CONFIG SET notify-keyspace-events %s",
            all->setting);
    if (all->stage != RUNNING || all->record.commits.count > COMMITS_MAX)
        return;
    if (all->reloads && probe == all->probes[0])
        reload_ask(sim, probe);
    bool is_quiet = all->has_quiet_routers || (all->has_quiet_router && router->index == 0);
    if (!subscribes(sim, router, probe) && !is_quiet && (all->pair != 0 || sim_chance(sim, 300))) {
        if (router->is_whole && probe == first && sim_has(sim, SIM_FAULT_partitions))
            lease_user_ask(sim, probe);
        else if (router->is_whole)
            publisher_ask(sim, probe);
        else
            library_write(sim, router, probe);
    } else if (subscribes(sim, router, probe) && router->is_whole) {
        subscriber_ask(sim, probe, probe == first + MESSAGES_PUBLISHERS);
    }
}

static void probe_step(struct sim *sim, struct sim_router *router, struct probe *probe)
{
    struct base_builder *out = &sim->messages->out;
    if (probe->life != 0 && probe->life != router->life)
        probe_close(sim, probe);
    if (sim->now_us < router->busy_until_us)
        return;
    if (probe->life == 0 && router->stop == SIM_ROUTER_SERVES)
        probe_open(sim, router, probe);
    if (probe->life == 0)
        return;
    if (probe->heard_count == probe->asked_count && !probe->is_paused) {
        base_builder_clear(out);
        probe_ask(sim, router, probe);
        if (out->size == 0)
            return;
        sim_router_on_event(sim, router);
        router_connection_bytes(router->whole, probe->connection, base_builder_bytes(out));
    } else if (router->is_whole && !subscribes(sim, router, probe) &&
               sim->messages->stage == RUNNING && sim_chance(sim, 3)) {
        /* Its commits may still take effect, and their messages are then due. */
        sim_router_on_event(sim, router);
        router_connection_closed(router->whole, probe->connection);
        probe_close(sim, probe);
    }
}

/* ---- Outages ---- */

bool messages_drop(const struct sim *sim, const struct sim_head *head, uint8_t type)
{
    if (sim->messages == NULL)
        return false;
    const struct outage *outage = &sim->messages->outage;
    return sim->now_us < outage->until_us && type == outage->type &&
           (head->from == outage->place || head->to == outage->place ||
            head->from == outage->other_place || head->to == outage->other_place);
}

uint64_t messages_delay_us(const struct sim *sim, const struct sim_head *head,
                           struct base_bytes bytes)
{
    struct wire_envelope envelope;
    struct wire_request request;
    if (sim->messages == NULL || sim->messages->delay_us == 0 || head->from != SIM_NODES_MAX + 1 ||
        wire_envelope_read(bytes, &envelope) != TORC_OK || !wire_type_has_requests(envelope.type))
        return 0;
    for (struct base_bytes rest = envelope.payload;
         wire_request_read(rest, &sim->map.limits, &request) == TORC_OK;
         rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size)) {
        if (wire_request_writes(&request))
            return sim->messages->delay_us;
    }
    return 0;
}

/* Any other fault would close the subscribers, and so hide what they miss. */
static void outage_begin(struct sim *sim, enum wire_type type, uint64_t us)
{
    uint32_t place = sim_chance(sim, 500) ? SIM_NODES_MAX + 1 : fault_any_host(sim)->index;
    sim->messages->outage = (struct outage){place, place, (uint8_t)type, sim->now_us + us};
    fault_quiet(sim, sim->now_us + us);
}

static void setting_change(struct sim *sim, const char *value)
{
    sim->messages->setting = value;
    for (uint64_t until_us = sim->now_us + END_US_MAX; sim->messages->setting != NULL;) {
        if (sim->now_us > until_us)
            sim_fail(sim, "liveness", "CONFIG SET notify-keyspace-events does not succeed");
        sim_run_until(sim, sim->now_us + sim->messages->step_us);
    }
}

/* A router or a node learns only long after the reply that notifications are on. */
static void setting_come_late(struct sim *sim)
{
    fault_quiet(sim, sim->now_us + END_US_MAX);
    setting_change(sim, "K");
    sim_run_until(sim, sim->now_us + END_STEP_US);
    outage_begin(sim, WIRE_TYPE_MAP, sim_draw(sim, 500000, 2500000));
    setting_change(sim, "Kg$x");
}

/* A router or a node gives up on the sequencer, goes on with its writes, and dies before it can report their loss. */
static void publisher_die_unheard(struct sim *sim)
{
    const struct outage *outage = &sim->messages->outage;
    outage_begin(sim, WIRE_TYPE_RELAY,
                 WIRE_SESSION_SILENT_MS * UINT64_C(1000) + sim_draw(sim, 0, 3000000));
    sim_run_until(sim, outage->until_us);
    if (outage->place >= SIM_NODES_MAX)
        sim_router_kill(sim, &sim->routers[outage->place - SIM_NODES_MAX]);
    else
        (void)fault_crash(sim, &sim->hosts[outage->place], false /* power */);
}

/* A router and a shard's leader lose the sequencer, and go on with their writes. Subscribers of the other router come and go. */
static void writers_stay_unheard(struct sim *sim)
{
    enum { OUTAGE_US = 9000000 };
    const struct sim_host *leader = host_leader(sim, 1 /* group */);
    sim->messages->outage =
        (struct outage){SIM_NODES_MAX + 1, (leader != NULL ? leader : fault_any_host(sim))->index,
                        WIRE_TYPE_RELAY, sim->now_us + OUTAGE_US};
    sim->messages->toggles_events = true;
    fault_quiet(sim, sim->now_us + OUTAGE_US);
    sim_run_until(sim, sim->now_us + OUTAGE_US);
}

/* A router dies while its commits are on their way. They arrive when the subscribers are back, and the keys have been read.
 * Nobody else writes meanwhile, since that would make their checks fail. */
static void commits_outlive_router(struct sim *sim)
{
    enum { HEALING_US = 2000000, SENDING_US = 300000, RELOAD_US = 300000, DELAY_US = 3000000 };
    struct sim_messages *all = sim->messages;
    const uint64_t begin_us = sim->now_us + HEALING_US;
    fault_quiet(sim, begin_us + SENDING_US + DELAY_US);
    network_heal(sim);
    sim_run_until(sim, begin_us);
    all->has_quiet_router = true;
    all->delay_us = DELAY_US;
    sim_run_until(sim, begin_us + SENDING_US);
    all->delay_us = 0;
    all->has_quiet_routers = true;
    sim_router_kill(sim, &sim->routers[1]);
    sim_run_until(sim, begin_us + DELAY_US - RELOAD_US);
    all->reloads = true;
    sim_run_until(sim, begin_us + SENDING_US + DELAY_US);
}

static bool has_outages(const struct sim *sim)
{
    const struct sim_narrowing *narrowing = &sim->options.narrowing;
    return narrowing->messages && !narrowing->faults_given && !messages_are_planned(sim);
}

bool messages_change_setting(const struct sim *sim)
{
    return has_outages(sim) && sim->options.has_events && sim->options.seed % 8 == 2;
}

/* ---- The run ---- */

void messages_step(struct sim *sim, uint32_t group)
{
    struct sim_messages *all = sim->messages;
    if (group != 0) {
        struct sim_host *leader = host_leader(sim, group);
        if (leader != NULL && !fault_is_guarded(sim, leader) && !sim->healed)
            fault_pause(sim, leader, sim_draw(sim, 500000, 1500000));
        return;
    }
    for (uint32_t i = 0; i < sim->options.routers * MESSAGES_PROBES; i++) {
        uint32_t router = i % sim->options.routers;
        probe_step(sim, &sim->routers[router], &all->probes[router][i / sim->options.routers]);
    }
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim_draw(sim, 1, all->step_us),
                                     .type = SIM_MESSAGES});
}

void messages_begin(struct sim *sim)
{
    struct sim_messages *all = sim->messages = base_alloc_zero(sim->allocator, sizeof(*all));
    record_init(sim, &all->record);
    all->out = base_builder_empty(sim->allocator);
    all->step_us = sim_draw(sim, 10000, 50000);
    all->has_quiet_router = !sim->options.has_homes && sim_chance(sim, 400);
    all->lasting_topics = 1U << RECORD_SHARD | 1U << RECORD_BUSY_PATTERN |
                          (uint32_t)sim_chance(sim, 900) << RECORD_EVENTS;
    sim->coverage->planned_runs += messages_are_planned(sim);
    all->stage = messages_change_setting(sim) ? SETTING : RUNNING;
    messages_step(sim, 0 /* group */);
    if (all->stage == SETTING)
        setting_come_late(sim);
    all->stage = RUNNING;
}

/* The end of the faults would kill a router in its planned stop. */
void messages_stop(struct sim *sim)
{
    while (messages_are_planned(sim) &&
           (sim->routers[0].stop != SIM_ROUTER_SERVES || sim->routers[1].stop != SIM_ROUTER_SERVES))
        sim_run_until(sim, sim->now_us + sim->messages->step_us);
    if (has_outages(sim) && sim->options.seed % 8 == 1)
        publisher_die_unheard(sim);
    if (has_outages(sim) && sim->options.has_events && sim->options.seed % 8 == 3)
        writers_stay_unheard(sim);
    if (has_outages(sim) && sim->options.seed % 8 == 5)
        commits_outlive_router(sim);
    sim->messages->stage = STOPPED;
}

static bool is_busy(const struct sim *sim)
{
    const struct sim_messages *all = sim->messages;
    for (uint32_t i = 0; i < SIM_ROUTERS_MAX * MESSAGES_PROBES; i++) {
        const struct probe *probe = &all->probes[i / MESSAGES_PROBES][i % MESSAGES_PROBES];
        if (probe->heard_count < probe->asked_count)
            return true;
    }
    for (uint32_t i = 1; all->stage == READING && i < all->record.keys.count; i++) {
        if (!key_at(sim, i)->is_read)
            return true;
    }
    return false;
}

static void run_while_busy(struct sim *sim)
{
    for (uint64_t until_us = sim->now_us + END_US_MAX; is_busy(sim);) {
        if (sim->now_us > until_us)
            sim_fail(sim, "liveness", "the commands of publishers or subscribers do not end");
        sim_run_until(sim, sim->now_us + sim->messages->step_us);
    }
}

void messages_end(struct sim *sim)
{
    run_while_busy(sim);
    sim->messages->stage = READING;
    run_while_busy(sim);
    uint64_t due_us = sim->now_us + DUE_US;
    /* The removal of expired keys may still wait for a sequencer, and check_rows wants them gone. */
    if (sim->options.has_events)
        sim_run_until(sim, sim->now_us + WIRE_SESSION_SILENT_MS * UINT64_C(1000));
    while (!record_check(sim, &sim->messages->record, sim->now_us >= due_us))
        sim_run_until(sim, sim->now_us + END_STEP_US);
    sim->messages->stage = ENDED; /* The last checks of a run crash nodes. */
}

void messages_free(struct sim *sim)
{
    if (sim->messages == NULL)
        return;
    record_fini(sim, &sim->messages->record);
    base_builder_fini(&sim->messages->out);
    base_free(sim->allocator, sim->messages, sizeof(*sim->messages));
}
