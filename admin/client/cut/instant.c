#include "admin/client/cut/instant.h"

#include <string.h>

#include "admin/client/cut/survey.h"
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"

enum {
    ROUND_US = 1000000,
    RESEND_US = 250000,
    UNCONNECTED_US = 5000,
    DRAINING_US = 2000,
};

enum round { NONE, LOOK, LOOK_MAP, DRAIN, HOLD, RELEASE, CHECK, CHECK_MAP, END };

struct peer {
    uint32_t node;
    bool has_view; /* Or it may have one. */
    /* It has missed a status. It is still asked, but no round waits for it until it has answered again. */
    bool is_silent;
    bool is_asked; /* In this round, and it has not answered. */
    uint64_t send_at_us;
};

struct admin_instant {
    struct admin_instant_config config;
    struct cluster_map map;
    struct peer peers[CLUSTER_MAP_NODES_MAX]; /* In the order of the map's nodes. */
    uint64_t id;
    struct admin_cut_wish wish;
    enum round round;
    uint64_t question, deadline_us; /* All questions of a round have one id. */
    uint64_t held_at_us;            /* BASE_NEVER: no node holds. */
    uint64_t told_us;               /* The longest hold that a node has told. */
    struct admin_cut_survey survey;
    uint64_t newest_version; /* The newest map in the last statuses, and a node that has it. */
    uint32_t newest_node;
    uint32_t older_cuts; /* In so many cuts in a row, that map was older than `map`. */
    uint32_t next_group; /* That of the map by which the leaders were noted. */
    struct base_generation generations[CLUSTER_GROUPS_MAX];
    struct admin_cut_result result;
};

static bool has_failed(const struct admin_instant *instant)
{
    return instant->result.failure.kind != ADMIN_CUT_TAKEN;
}

static bool will_hold(const struct admin_instant *instant)
{
    return !has_failed(instant) && instant->wish.hold_ms != 0;
}

static struct peer *peer_of(struct admin_instant *instant, uint32_t id)
{
    const struct cluster_map_node *node = cluster_map_find_node(&instant->map, id);
    return node == NULL ? NULL : &instant->peers[node - instant->map.nodes];
}

/* ---- Asking ---- */

static bool asks_status(enum round round)
{
    return round == LOOK || round == CHECK;
}

static bool asks_map(enum round round)
{
    return round == LOOK_MAP || round == CHECK_MAP;
}

static bool question_send(const struct admin_instant *instant, const struct cluster_map_node *node)
{
    const struct admin_instant_config *config = &instant->config;
    if (asks_status(instant->round)) {
        Torc__Wire__StatusRequest status = TORC__WIRE__STATUS_REQUEST__INIT;
        status.id = instant->question;
        status.brief = true;
        return config->send(config->context, node, ADMIN_BARE(WIRE_TYPE_STATUS_REQUEST, status));
    }
    if (asks_map(instant->round)) {
        Torc__Wire__MapRequest map = TORC__WIRE__MAP_REQUEST__INIT;
        map.known_version = base_earlier(instant->map.version, instant->newest_version - 1);
        return config->send(config->context, node, ADMIN_BARE(WIRE_TYPE_MAP_REQUEST, map));
    }
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.id = instant->question;
    step.cut = instant->id;
    step.step = instant->round == DRAIN     ? TORC__WIRE__BACKUP__STEP__DRAIN
                : instant->round == HOLD    ? TORC__WIRE__BACKUP__STEP__HOLD
                : instant->round == RELEASE ? TORC__WIRE__BACKUP__STEP__RELEASE
                                            : TORC__WIRE__BACKUP__STEP__END;
    step.hold_ms = instant->round == HOLD ? instant->wish.hold_ms : 0;
    step.yields = instant->round == HOLD && instant->wish.yields;
    uint8_t history[8];
    base_put_le64(history, instant->wish.history);
    if (instant->round == HOLD)
        step.arguments = (ProtobufCBinaryData){sizeof(history), history};
    return config->send(config->context, node, ADMIN_BARE(WIRE_TYPE_BACKUP, step));
}

/* Returns when the next question is due. A node refuses a second copy of a HOLD, so there is none. */
static uint64_t questions_send(struct admin_instant *instant, uint64_t now_us)
{
    uint64_t at_us = BASE_NEVER;
    for (uint32_t i = 0; i < instant->map.node_count; i++) {
        struct peer *peer = &instant->peers[i];
        if (!peer->is_asked)
            continue;
        if (peer->send_at_us <= now_us)
            peer->send_at_us = !question_send(instant, &instant->map.nodes[i])
                                   ? now_us + UNCONNECTED_US
                               : instant->round == HOLD ? BASE_NEVER
                                                        : now_us + RESEND_US;
        at_us = base_earlier(at_us, peer->send_at_us);
    }
    return at_us;
}

static void round_begin(struct admin_instant *instant, enum round round, uint64_t now_us)
{
    instant->round = round;
    instant->question++;
    instant->deadline_us =
        now_us + (round == HOLD ? (uint64_t)instant->wish.hold_ms * 1000 : ROUND_US);
    if (asks_status(round))
        instant->survey.count = instant->newest_version = 0;
    if (round == HOLD)
        instant->held_at_us = now_us;
    if (round == RELEASE)
        instant->result.instant_us = now_us;
    for (uint32_t i = 0; i < instant->map.node_count; i++) {
        struct peer *peer = &instant->peers[i];
        peer->send_at_us = now_us;
        peer->is_asked = asks_status(round) ? cluster_node_has_address(&instant->map.nodes[i])
                         : asks_map(round)  ? peer->node == instant->newest_node
                                            : round != NONE && peer->has_view;
    }
    (void)questions_send(instant, now_us);
}

/* Returns a node for which the round waits, or NULL. */
static const struct peer *awaited(const struct admin_instant *instant)
{
    for (uint32_t i = 0; i < instant->map.node_count; i++) {
        const struct peer *peer = &instant->peers[i];
        if (peer->is_asked && !(peer->is_silent && asks_status(instant->round)))
            return peer;
    }
    return NULL;
}

/* ---- Judging the statuses ---- */

static void leader_note(struct admin_instant *instant, const struct cluster_map_group *group)
{
    struct admin_cut_result *result = &instant->result;
    const struct admin_seen_replica *leader = admin_cut_survey_leader(&instant->survey, group->id);
    /* A leader with a hole from before its sums would pass every check of its own. */
    uint32_t differing = admin_cut_survey_differing(&instant->survey, group);
    if (leader == NULL || peer_of(instant, leader->node) == NULL) {
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_NO_LEADER, group->id);
    } else if (differing != 0) {
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_ROWS_DIFFER, group->id, differing);
    } else if (leader->commits_long && instant->wish.yields) {
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_LONG_COMMIT,
                           CUT_LONG_COMMIT, leader->node);
    } else {
        result->lacks_sums |= leader->is_counting;
        result->shards[result->shard_count] = group->id;
        result->leaders[result->shard_count] = leader->node;
        instant->generations[result->shard_count++] = leader->generation;
    }
}

static void leaders_note(struct admin_instant *instant)
{
    struct admin_cut_result *result = &instant->result;
    admin_cut_survey_sort(&instant->survey);
    if (instant->newest_version == 0)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_NO_NODES);
    instant->next_group = instant->map.next_group;
    result->lacks_sums = false;
    for (uint32_t g = 1; g < instant->map.group_count; g++)
        leader_note(instant, &instant->map.groups[g]);
    for (size_t i = 0; i < result->shard_count && will_hold(instant); i++)
        peer_of(instant, result->leaders[i])->has_view = true;
}

static void leaders_check(struct admin_instant *instant)
{
    struct admin_cut_result *result = &instant->result;
    admin_cut_survey_sort(&instant->survey);
    if (instant->map.next_group != instant->next_group)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_NEW_SHARD);
    for (size_t i = 0; i < result->shard_count; i++) {
        const struct admin_seen_replica *leader =
            admin_cut_survey_leader(&instant->survey, result->shards[i]);
        if (leader != NULL && peer_of(instant, leader->node) != NULL &&
            base_generation_compare(leader->generation, instant->generations[i]) == 0 &&
            admin_cut_survey_confirms(&instant->survey, leader))
            result->clocks[i] = (struct admin_shard_clock){leader->clock, leader->clock_ahead_ms};
        else
            ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                               CUT_NEW_LEADER, result->shards[i]);
    }
}

/* ---- From one round to the next ---- */

static enum round round_after(struct admin_instant *instant)
{
    /* Nodes that keep serving with an older map do not just lag: they have started from old disks. */
    enum { OLDER_CUTS_MAX = 3 };
    bool is_older = instant->newest_version != 0 && instant->newest_version < instant->map.version;
    bool has_old_map =
        instant->newest_version > instant->map.version ||
        (instant->round == LOOK && is_older && instant->older_cuts >= OLDER_CUTS_MAX);
    if (instant->round == END)
        return NONE;
    if (has_failed(instant))
        return END;
    if (asks_status(instant->round) && has_old_map)
        return instant->round == LOOK ? LOOK_MAP : CHECK_MAP;
    switch (instant->round) {
    case LOOK:
    case LOOK_MAP:
        leaders_note(instant);
        if (!will_hold(instant))
            return NONE;
        return instant->map.feature_level >= CLUSTER_LEVEL_SAFE ? DRAIN : HOLD;
    case DRAIN:
        return HOLD;
    case HOLD:
        return RELEASE;
    case RELEASE:
        return CHECK;
    case CHECK:
    case CHECK_MAP:
        leaders_check(instant);
        instant->older_cuts = is_older ? instant->older_cuts + 1 : 0;
        return has_failed(instant) ? END : NONE;
    default:
        return NONE;
    }
}

static void round_end(struct admin_instant *instant, uint64_t now_us)
{
    const struct peer *late = awaited(instant);
    enum round round = instant->round;
    if (late != NULL && round == HOLD)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_LAPSED,
                           CUT_NODE_LATE, late->node, instant->wish.hold_ms);
    else if (late != NULL && round == DRAIN)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_NODE_BUSY, late->node);
    else if (late != NULL && !asks_status(round) && round != END)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_NODE_DOWN, late->node);
    if (instant->held_at_us != BASE_NEVER &&
        (round == END || (round == RELEASE && !has_failed(instant)))) {
        instant->result.span_us = now_us - instant->held_at_us;
        instant->result.paused_us = round == END ? instant->result.span_us : instant->told_us;
        instant->held_at_us = BASE_NEVER;
    }
    for (uint32_t i = 0; i < instant->map.node_count; i++) {
        struct peer *peer = &instant->peers[i];
        peer->is_silent |= peer->is_asked && asks_status(round) && !has_failed(instant);
        peer->has_view &= round != END; /* A node that has not answered drops its view itself. */
    }
    round_begin(instant, round_after(instant), now_us);
}

/* A refusal ends its round at once, so that the other nodes do not hold in vain. */
static void advance(struct admin_instant *instant, uint64_t now_us)
{
    while (instant->round != NONE && (awaited(instant) == NULL || now_us >= instant->deadline_us ||
                                      (has_failed(instant) && instant->round != END)))
        round_end(instant, now_us);
}

/* ---- Answers ---- */

static void status_take(struct admin_instant *instant, struct peer *peer,
                        const Torc__Wire__StatusReply *reply, struct base_bytes encoded)
{
    peer->is_silent = false;
    if (!asks_status(instant->round) || !peer->is_asked || reply->id != instant->question)
        return;
    peer->is_asked = false;
    const struct admin_node_report *report =
        admin_report_decode(instant->config.allocator, encoded, NULL);
    if (admin_report_is_up(report) && report->node == peer->node) {
        admin_cut_survey_add(&instant->survey, report);
        if (report->map_version > instant->newest_version) {
            instant->newest_version = report->map_version;
            instant->newest_node = peer->node;
        }
    }
    admin_report_free(report);
}

/* Gives each node of the map a peer, which keeps what was known of that node. */
static void peers_follow_map(struct admin_instant *instant, uint32_t old_count)
{
    struct peer old[CLUSTER_MAP_NODES_MAX];
    memcpy(old, instant->peers, sizeof(old));
    for (uint32_t i = 0; i < instant->map.node_count; i++)
        instant->peers[i] = (struct peer){.node = instant->map.nodes[i].id};
    for (uint32_t i = 0; i < old_count; i++) {
        struct peer *peer = peer_of(instant, old[i].node);
        if (peer != NULL)
            *peer = old[i];
    }
}

static void map_take(struct admin_instant *instant, struct peer *peer,
                     const Torc__Wire__MapReply *reply)
{
    uint32_t old_count = instant->map.node_count;
    if (!asks_map(instant->round) || !peer->is_asked || reply->map == NULL ||
        reply->map->version < instant->newest_version)
        return;
    peer->is_asked = false;
    if (cluster_map_read(reply->map, &instant->map) == TORC_OK)
        peers_follow_map(instant, old_count);
    else
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_FAILED,
                           CUT_MAP_UNREADABLE);
}

/* A node refuses a RELEASE if its hold has ended by itself. */
static void step_take(struct admin_instant *instant, struct peer *peer,
                      const Torc__Wire__Result *result, struct base_bytes payload, uint64_t now_us)
{
    if (!peer->is_asked || result->id != instant->question)
        return;
    if (instant->round == DRAIN && result->status == TORC_BUSY) {
        peer->send_at_us = now_us + DRAINING_US;
        return;
    }
    peer->is_asked = false;
    uint64_t told_us = payload.size == 4 ? base_get_le32(payload.data) * UINT64_C(1000) : 0;
    if (instant->round == RELEASE && told_us > instant->told_us)
        instant->told_us = told_us;
    if (result->status != TORC_OK && instant->round != END)
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure),
                           result->status == TORC_BUSY ? ADMIN_CUT_LONG_COMMIT
                           : instant->round == RELEASE ? ADMIN_CUT_LAPSED
                                                       : ADMIN_CUT_FAILED,
                           CUT_NODE_REFUSES, peer->node, WIRE_CAUSE(WIRE_REASON_GET(result, text)));
}

void admin_instant_receive(struct admin_instant *instant, const struct wire_envelope *envelope,
                           const void *body, uint64_t now_us)
{
    struct peer *peer = peer_of(instant, envelope->node);
    if (peer == NULL || memcmp(&envelope->cluster, &instant->map.cluster, WIRE_ID_SIZE) != 0)
        return;
    if (envelope->type == WIRE_TYPE_STATUS) {
        status_take(instant, peer, body, envelope->body);
    } else if (envelope->type == WIRE_TYPE_MAP) {
        map_take(instant, peer, body);
    } else if (envelope->type == WIRE_TYPE_BACKUP_REPLY) {
        step_take(instant, peer, body, envelope->payload, now_us);
    } else if (envelope->type == WIRE_TYPE_DENIED && peer->is_asked) {
        peer->is_asked = false;
        ADMIN_TROUBLE_WITH(admin_if_first(&instant->result.failure), ADMIN_CUT_DENIED, QUOTED,
                           admin_answer_of(envelope, body).text);
    }
    advance(instant, now_us);
}

/* ---- The interface ---- */

uint64_t admin_instant_tick(struct admin_instant *instant, uint64_t now_us)
{
    advance(instant, now_us);
    if (instant->round == NONE)
        return BASE_NEVER;
    return base_earlier(questions_send(instant, now_us), instant->deadline_us);
}

static void look_begin(struct admin_instant *instant, struct admin_cut_wish wish, uint64_t now_us)
{
    TORC_ASSERT(instant->round == NONE);
    for (uint32_t i = 0; i < instant->map.node_count; i++)
        TORC_ASSERT(!instant->peers[i].has_view);
    instant->wish = wish;
    instant->result.failure = (struct admin_error){.kind = ADMIN_CUT_TAKEN};
    instant->result.span_us = instant->result.paused_us = instant->told_us = 0;
    instant->result.shard_count = 0;
    round_begin(instant, LOOK, now_us);
}

void admin_instant_begin(struct admin_instant *instant, uint64_t id, struct admin_cut_wish wish,
                         uint64_t now_us)
{
    TORC_ASSERT(wish.hold_ms >= 1 && wish.hold_ms <= ADMIN_HOLD_MS_MAX);
    instant->id = id;
    look_begin(instant, wish, now_us);
}

void admin_instant_look(struct admin_instant *instant, uint64_t now_us)
{
    look_begin(instant, (struct admin_cut_wish){0}, now_us);
}

void admin_instant_hand_over(struct admin_instant *instant)
{
    TORC_ASSERT(instant->round == NONE);
    for (uint32_t i = 0; i < instant->map.node_count; i++)
        instant->peers[i].has_view = false;
}

void admin_instant_end(struct admin_instant *instant, uint64_t now_us)
{
    TORC_ASSERT(instant->round == NONE);
    round_begin(instant, END, now_us);
}

bool admin_instant_holds(const struct admin_instant *instant)
{
    return instant->round == HOLD;
}

const struct admin_cut_result *admin_instant_result(const struct admin_instant *instant)
{
    return &instant->result;
}

const struct cluster_map *admin_instant_map(const struct admin_instant *instant)
{
    return &instant->map;
}

struct admin_instant *admin_instant_new(const struct admin_instant_config *config)
{
    struct admin_instant *instant = base_alloc_zero(config->allocator, sizeof(*instant));
    instant->config = *config;
    instant->survey.allocator = config->allocator;
    instant->held_at_us = BASE_NEVER;
    cluster_map_init(&instant->map, config->allocator);
    cluster_map_copy(&instant->map, config->map);
    peers_follow_map(instant, 0 /* old peers */);
    return instant;
}

void admin_instant_free(struct admin_instant *instant)
{
    if (instant == NULL)
        return;
    admin_cut_survey_fini(&instant->survey);
    cluster_map_fini(&instant->map);
    base_free(instant->config.allocator, instant, sizeof(*instant));
}
