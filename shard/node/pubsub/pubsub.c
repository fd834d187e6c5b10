#include "shard/node/pubsub/pubsub.h"

#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "lib/wire/keyspace.h"
#include "lib/wire/publisher.h"
#include "shard/node/pubsub/sequencer.h"

enum {
    TERM_MS = 2000,
    TERM_WAIT_MS = TERM_MS + TERM_MS / 10, /* The clocks of two nodes may differ in their rates. */
    CONFIRM_MS = 250,
    HURRY_MS = 20,       /* The same for a leader that has no state yet. */
    BYTES_PER_MS = 8000, /* The state is sent again after the time that its bytes may take. */
};

static_assert((int)SHARD_RELAY_LISTENERS_MAX >= (int)SHARD_NODE_REQUESTERS_MAX,
              "each router may listen");

struct voter {
    uint32_t node;
    uint64_t asked_ms; /* The last question that it has confirmed. */
    bool is_free, is_first;
};

struct node_pubsub {
    struct node_core *node;
    struct shard_relay relay;
    uint64_t stop_until_ms; /* BASE_NEVER: the node does not stop. */

    /* The roll call that it has yet to answer, or 0, and the mark of its last answer. */
    uint64_t roll_call, roll_call_mark;

    /* As a voter: the generation that it has last confirmed, and when that term and all other terms end. */
    struct base_generation followed;
    uint64_t followed_until_ms, others_until_ms;
    uint32_t predecessor; /* The node of the generation before that. */
    uint64_t members_order;

    /* As the leader. */
    struct base_generation generation; /* None: it does not lead. */
    struct voter voters[CONSENSUS_MEMBERS_MAX];
    uint64_t ask_at_ms, wanted_until_ms;
    uint64_t confirmed_ms; /* A majority has confirmed a question of this time. 0: none has. */
    uint64_t free_ms;      /* Since when it has known that all other terms have ended. */
    bool has_begun;

    struct shard_sequencer sequencer;
    struct base_generation owner; /* The generation that has the state. None: there is none here. */
    uint64_t term_until_ms;
    /* It may hand the state over until then: the term's end, less the time that the clock has missed. */
    uint64_t kept_until_ms;
    uint64_t map_version;  /* The sequencer has seen it. */
    uint64_t resend_at_ms; /* For a state that belongs to another node by now. */
};

static void send_relayed(void *context, uint64_t route, const Torc__Wire__Relay *body,
                         struct base_bytes payload)
{
    node_send(context, 0, route, WIRE_TYPE_RELAY, &body->base, payload);
}

static bool peer_receive(struct node_pubsub *pubsub, uint32_t from, const Torc__Wire__Relay *body,
                         struct base_bytes payload);

/* The node takes its own messages at once. */
static void send_to(void *context, struct shard_publisher_address to, const Torc__Wire__Relay *body,
                    struct base_bytes payload)
{
    struct node_pubsub *pubsub = context;
    if (to.node == pubsub->node->config.id)
        (void)peer_receive(pubsub, to.node, body, payload);
    else if (to.node == 0 || node_find_peer(pubsub->node, to.node) != NULL)
        node_send(pubsub->node, to.node, to.route, WIRE_TYPE_RELAY, &body->base, payload);
}

struct node_pubsub *node_pubsub_new(struct node_core *node)
{
    const struct shard_node_config *config = &node->config;
    struct node_pubsub *pubsub = base_alloc_zero(node->allocator, sizeof(*pubsub));
    pubsub->node = node;
    pubsub->stop_until_ms = BASE_NEVER;
    pubsub->relay =
        (struct shard_relay){.allocator = node->allocator, .send = send_relayed, .context = node};
    shard_relay_init(&pubsub->relay, config->seed, config->incarnation);
    if (config->incarnation > 1)
        pubsub->relay.serves_at_ms = pubsub->others_until_ms = BASE_NEVER;
    pubsub->sequencer = (struct shard_sequencer){
        .relay = &pubsub->relay,
        .map = &node->map,
        .send = send_to,
        .context = pubsub,
        /* Tickets name their session by its id. The factor keeps a seed made of the same numbers from cancelling them. */
        .prng = base_prng_seeded(config->seed * UINT64_C(0xD1342543DE82EF95) +
                                 ((uint64_t)config->id << 32) + config->incarnation)};
    shard_sequencer_clear(&pubsub->sequencer);
    wire_publisher_set_incarnation(node->publisher, config->incarnation);
    return pubsub;
}

void node_pubsub_free(struct node_pubsub *pubsub)
{
    shard_sequencer_clear(&pubsub->sequencer);
    shard_relay_fini(&pubsub->relay);
    base_free(pubsub->node->allocator, pubsub, sizeof(*pubsub));
}

static bool is_sequencer(const struct node_pubsub *pubsub)
{
    return pubsub->owner.node == pubsub->node->config.id &&
           pubsub->node->now_ms < pubsub->term_until_ms;
}

/* Whether no other node can have begun without this state. */
static bool is_state_current(const struct node_pubsub *pubsub)
{
    return !base_generation_is_none(pubsub->owner) && pubsub->node->now_ms < pubsub->kept_until_ms;
}

static bool may_hand_over(const struct node_pubsub *pubsub)
{
    return is_state_current(pubsub) && pubsub->owner.node == pubsub->node->config.id;
}

static uint32_t leader_node(const struct node_pubsub *pubsub)
{
    struct consensus_info info;
    return node_replica_info(pubsub->node, CLUSTER_PLACEMENT_GROUP, &info) ? info.leader_node : 0;
}

/* The setting, or 0 if it has no events or the cluster has no sequencer. */
static uint32_t events_of(const struct cluster_map *map)
{
    return map->feature_level >= CLUSTER_LEVEL_SAFE &&
                   wire_keyspace_exceeds(map->keyspace_events, 0)
               ? map->keyspace_events
               : 0;
}

static void state_drop(struct node_pubsub *pubsub)
{
    shard_sequencer_clear(&pubsub->sequencer);
    pubsub->owner = (struct base_generation){0};
}

/* ---- As a voter, and as the predecessor ---- */

static void wait_for_others(struct node_pubsub *pubsub, uint64_t until_ms)
{
    if (until_ms > pubsub->others_until_ms)
        pubsub->others_until_ms = until_ms;
}

/* Majorities before and after several changes of the members need not meet. So each change counts as a term. */
static void follow(struct node_pubsub *pubsub, struct base_generation generation,
                   Torc__Wire__Confirm *answer)
{
    const struct node_core *node = pubsub->node;
    struct base_generation followed;
    if (!node_confirmed_generation(node, CLUSTER_PLACEMENT_GROUP, &followed) ||
        !base_generation_equal(followed, generation))
        return;
    uint64_t order =
        shard_group_members(node_find_replica(node, CLUSTER_PLACEMENT_GROUP)->consensus)->order;
    if (order != pubsub->members_order)
        wait_for_others(pubsub, node->now_ms + TERM_WAIT_MS);
    pubsub->members_order = order;
    if (!base_generation_equal(generation, pubsub->followed)) {
        wait_for_others(pubsub, pubsub->followed_until_ms);
        pubsub->predecessor = pubsub->followed.node;
        pubsub->followed = generation;
    }
    pubsub->followed_until_ms = node->now_ms + TERM_WAIT_MS;
    answer->follows = true;
    answer->is_free = node->now_ms >= pubsub->others_until_ms;
    answer->is_first = pubsub->others_until_ms == 0;
}

static void sessions_redirect(const struct node_pubsub *pubsub)
{
    const struct shard_sequencer *sequencer = &pubsub->sequencer;
    for (size_t i = 0; i < sequencer->count; i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        Torc__Wire__Submit last = TORC__WIRE__SUBMIT__INIT;
        last.attempt = session->state.attempt;
        if (session->is_known)
            shard_sequencer_redirect(sequencer, session->address, &last, pubsub->owner.node);
    }
}

/* The successor was confirmed before this term has ended. So no leader in between can have begun without the state. */
static void confirm_receive(struct node_pubsub *pubsub, uint32_t from,
                            const Torc__Wire__Confirm *question)
{
    const uint64_t now_ms = pubsub->node->now_ms;
    const struct base_generation generation = {question->round, from, question->incarnation};
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    Torc__Wire__Confirm answer = TORC__WIRE__CONFIRM__INIT;
    answer.round = question->round;
    answer.incarnation = question->incarnation;
    answer.asked_ms = question->asked_ms;
    follow(pubsub, generation, &answer);
    bool gives = question->wants_state && may_hand_over(pubsub) &&
                 base_generation_compare(generation, pubsub->owner) > 0 &&
                 !TORC_MUTANT(SEQUENCER_KEEPS_STATE);
    if (gives) {
        pubsub->owner = generation;
        pubsub->resend_at_ms = 0;
    }
    bool is_given =
        from != pubsub->node->config.id && base_generation_equal(generation, pubsub->owner);
    if (is_given && question->has_state) {
        state_drop(pubsub);
    } else if (is_given && now_ms >= pubsub->resend_at_ms) {
        pubsub->resend_at_ms = now_ms + CONFIRM_MS + pubsub->sequencer.stream.size / BYTES_PER_MS;
        shard_sequencer_send_state(&pubsub->sequencer, from, answer, now_ms);
        sessions_redirect(pubsub);
        return;
    }
    body.step = TORC__WIRE__RELAY__STEP__CONFIRMED;
    body.confirm = &answer;
    send_to(pubsub, (struct shard_publisher_address){.node = from}, &body, base_bytes_of(NULL, 0));
}

/* ---- As the leader ---- */

static const struct consensus_members *members_of(const struct node_pubsub *pubsub)
{
    return shard_group_members(node_find_replica(pubsub->node, CLUSTER_PLACEMENT_GROUP)->consensus);
}

static void leadership_follow(struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    struct consensus_info info;
    struct base_generation generation = {0};
    if (node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info) && info.serving &&
        node->map.feature_level >= CLUSTER_LEVEL_SAFE &&
        /* A node that is elected while it stops would exit with the state. */
        (pubsub->stop_until_ms == BASE_NEVER ||
         base_generation_equal(info.generation, pubsub->generation)))
        generation = info.generation;
    if (!base_generation_equal(generation, pubsub->generation) &&
        !(base_generation_is_none(generation) && base_generation_is_none(pubsub->generation))) {
        pubsub->generation = generation;
        memset(pubsub->voters, 0, sizeof(pubsub->voters));
        pubsub->ask_at_ms = pubsub->confirmed_ms = 0;
        pubsub->free_ms = BASE_NEVER;
        pubsub->has_begun = base_generation_equal(generation, pubsub->owner);
        /* The publishers stay with the predecessor until its state is fetched, so none of them calls here. */
        pubsub->wanted_until_ms = node->now_ms + TERM_MS;
    }
    if (!base_generation_is_none(pubsub->owner) && !is_state_current(pubsub) &&
        !base_generation_equal(pubsub->owner, pubsub->generation))
        state_drop(pubsub);
}

/* Whether a majority has confirmed a question no earlier than `wanted`, and with the flags that it has. */
static bool has_majority(const struct node_pubsub *pubsub, struct voter wanted)
{
    const struct consensus_members *members = members_of(pubsub);
    uint32_t present = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct voter *voter = &pubsub->voters[i];
        present |=
            (uint32_t)(voter->node == members->list[i].node && voter->asked_ms >= wanted.asked_ms &&
                       voter->is_free >= wanted.is_free && voter->is_first >= wanted.is_first)
            << i;
    }
    return consensus_members_have_quorum(members, present);
}

static void begin(struct node_pubsub *pubsub)
{
    pubsub->owner = pubsub->generation;
    pubsub->has_begun = true;
    shard_sequencer_follow_map(&pubsub->sequencer, events_of(&pubsub->node->map),
                               pubsub->node->now_ms);
    pubsub->ask_at_ms = 0; /* The predecessor may wait for the news. */
}

/* A leader without a state needs a majority after the other terms have ended. An earlier majority would not show that
 * the predecessor has handed its state to no later leader. */
static void confirmed_receive(struct node_pubsub *pubsub, uint32_t from,
                              const Torc__Wire__Confirm *answer, struct base_bytes stream)
{
    const uint64_t now_ms = pubsub->node->now_ms;
    leadership_follow(pubsub);
    if (base_generation_is_none(pubsub->generation) || answer->round != pubsub->generation.round ||
        answer->incarnation != pubsub->generation.incarnation || answer->asked_ms > now_ms + 1)
        return;
    const struct consensus_members *members = members_of(pubsub);
    for (uint32_t i = 0; answer->follows && i < members->count; i++) {
        if (members->list[i].node == from && answer->asked_ms >= pubsub->voters[i].asked_ms)
            pubsub->voters[i] =
                (struct voter){from, answer->asked_ms, answer->is_free, answer->is_first};
    }
    bool was_confirmed = pubsub->confirmed_ms != 0;
    if (answer->asked_ms > pubsub->confirmed_ms &&
        has_majority(pubsub, (struct voter){.asked_ms = answer->asked_ms}))
        pubsub->confirmed_ms = answer->asked_ms;
    if (pubsub->confirmed_ms == 0)
        return;
    if (!was_confirmed)
        pubsub->ask_at_ms = 0;
    if (pubsub->free_ms == BASE_NEVER && has_majority(pubsub, (struct voter){.is_free = true})) {
        pubsub->free_ms = now_ms + 1;
        pubsub->ask_at_ms = now_ms + 1;
    }
    if (!pubsub->has_begun && answer->state != NULL) {
        state_drop(pubsub);
        if (shard_sequencer_take_state(&pubsub->sequencer, answer->state, stream, now_ms))
            begin(pubsub);
    } else if (!pubsub->has_begun && may_hand_over(pubsub)) { /* It has been elected again. */
        begin(pubsub);
    } else if (!pubsub->has_begun && pubsub->confirmed_ms > pubsub->free_ms) {
        state_drop(pubsub);
        if (!has_majority(pubsub, (struct voter){.is_first = true})) /* Tickets may be lost. */
            shard_sequencer_doubt(&pubsub->sequencer, now_ms);
        begin(pubsub);
    }
    if (base_generation_equal(pubsub->owner, pubsub->generation))
        pubsub->term_until_ms = pubsub->kept_until_ms = pubsub->confirmed_ms - 1 + TERM_MS;
}

/* An idle cluster needs no sequencer. Returns when the next question is due. */
static uint64_t ask(struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    if (base_generation_is_none(pubsub->generation) ||
        (pubsub->sequencer.count == 0 && node->now_ms >= pubsub->wanted_until_ms))
        return BASE_NEVER;
    if (node->now_ms < pubsub->ask_at_ms)
        return pubsub->ask_at_ms;
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    Torc__Wire__Confirm question = TORC__WIRE__CONFIRM__INIT;
    body.step = TORC__WIRE__RELAY__STEP__CONFIRM;
    body.confirm = &question;
    question.round = pubsub->generation.round;
    question.incarnation = pubsub->generation.incarnation;
    question.asked_ms = node->now_ms + 1; /* The clock may begin at 0. */
    question.has_state = pubsub->has_begun;
    question.wants_state = !pubsub->has_begun && pubsub->confirmed_ms != 0;
    pubsub->ask_at_ms = node->now_ms + (pubsub->has_begun ? CONFIRM_MS : HURRY_MS);
    const struct consensus_members *members = members_of(pubsub);
    uint32_t predecessor = node->now_ms < pubsub->others_until_ms ? pubsub->predecessor : 0;
    for (uint32_t i = 0; i < members->count; i++) {
        predecessor = predecessor == members->list[i].node ? 0 : predecessor;
        send_to(pubsub, (struct shard_publisher_address){.node = members->list[i].node}, &body,
                base_bytes_of(NULL, 0));
    }
    if (predecessor != 0) /* Its replica has been removed. */
        send_to(pubsub, (struct shard_publisher_address){.node = predecessor}, &body,
                base_bytes_of(NULL, 0));
    return pubsub->ask_at_ms;
}

/* ---- Messages ---- */

/* The three functions return false for a malformed message. */
static bool submit_receive(struct node_pubsub *pubsub, struct shard_publisher_address from,
                           const Torc__Wire__Relay *body, struct base_bytes batch)
{
    const uint64_t now_ms = pubsub->node->now_ms;
    if (body->submit == NULL || (batch.size > 0 && !wire_relay_batch_is_valid(batch)))
        return false;
    pubsub->wanted_until_ms = now_ms + WIRE_SESSION_SILENT_MS;
    if (is_sequencer(pubsub))
        shard_sequencer_submit(&pubsub->sequencer, from, body, batch, now_ms,
                               pubsub->term_until_ms);
    else
        shard_sequencer_redirect(&pubsub->sequencer, from, body->submit,
                                 is_state_current(pubsub) ? pubsub->owner.node
                                                          : leader_node(pubsub));
    return true;
}

static bool peer_receive(struct node_pubsub *pubsub, uint32_t from, const Torc__Wire__Relay *body,
                         struct base_bytes payload)
{
    const struct node_core *node = pubsub->node;
    if (body->step == TORC__WIRE__RELAY__STEP__SUBMIT)
        return submit_receive(pubsub, (struct shard_publisher_address){.node = from}, body,
                              payload);
    if (body->step == TORC__WIRE__RELAY__STEP__SEQUENCED && body->sequenced != NULL)
        (void)wire_publisher_take(node->publisher, from, body->sequenced, node->now_ms * 1000);
    else if (body->step == TORC__WIRE__RELAY__STEP__CONFIRM && body->confirm != NULL)
        confirm_receive(pubsub, from, body->confirm);
    else if (body->step == TORC__WIRE__RELAY__STEP__CONFIRMED && body->confirm != NULL)
        confirmed_receive(pubsub, from, body->confirm, payload);
    else if (body->step == TORC__WIRE__RELAY__STEP__CALL)
        pubsub->roll_call = body->number;
    else
        return false;
    return true;
}

static bool router_receive(struct node_pubsub *pubsub, uint64_t route,
                           const Torc__Wire__Relay *body, struct base_bytes payload)
{
    const uint64_t now_ms = pubsub->node->now_ms;
    if (body->step == TORC__WIRE__RELAY__STEP__SUBMIT)
        return submit_receive(pubsub, (struct shard_publisher_address){.route = route}, body,
                              payload);
    if (body->step !=
        TORC__WIRE__RELAY__STEP__PUBLISH) /* A subscription may be confirmed by now. */
        pubsub->sequencer.due_ms = base_earlier(pubsub->sequencer.due_ms, now_ms);
    return shard_relay_receive(&pubsub->relay, route, body, payload, now_ms) == TORC_OK;
}

enum torc_status node_pubsub_receive(struct node_pubsub *pubsub, const struct node_peer *peer,
                                     uint64_t route, const Torc__Wire__Relay *body,
                                     struct base_bytes payload)
{
    bool is_valid = peer != NULL ? peer_receive(pubsub, peer->id, body, payload)
                                 : router_receive(pubsub, route, body, payload);
    return is_valid ? TORC_OK : TORC_MALFORMED;
}

/* ---- Keyspace notifications ---- */

/* The sender has no sequencer, or an old map. It may die before it can report the loss, so this node does. */
void node_pubsub_note_muted(struct node_pubsub *pubsub, uint32_t muted_events)
{
    const struct node_core *node = pubsub->node;
    if ((node->map.keyspace_events & muted_events) != 0 &&
        wire_keyspace_is_on(events_of(&node->map), WIRE_KEYSPACE_OF_COMMAND) &&
        node->now_ms >= node->events_gained_ms + WIRE_KEYSPACE_SENDER_GRACE_MS)
        wire_publisher_lose_events(node->publisher);
}

/* A write may take effect long after it has come, and the setting may have gained a class meanwhile. If the leader has
 * given the write up, the next one decides it before serving any read. */
static void muted_writes_note(struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service != NULL)
            node_pubsub_note_muted(pubsub, shard_service_take_muted(node->replicas[i]->service) &
                                               ~(uint32_t)WIRE_KEYSPACE_MISS);
    }
}

/* No peer hears a node that has left the map. So one that may leave it counts only while it leads. */
static bool may_owe_events(const struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    const struct cluster_map_node *own = cluster_map_find_node(&node->map, node->config.id);
    bool stays = own != NULL && own->state == CLUSTER_NODE_ACTIVE;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        struct consensus_info info;
        if (replica->service != NULL &&
            (shard_service_may_publish(replica->service) ||
             (pubsub->stop_until_ms == BASE_NEVER &&
              (stays ||
               (node_replica_info(node, replica->group, &info) && info.role == CONSENSUS_LEADER)))))
            return true;
    }
    return false;
}

/* A node that nobody hears must not fill its queue with answers. */
static bool is_called(const struct node_pubsub *pubsub)
{
    return pubsub->roll_call != 0 &&
           wire_publisher_is_taken(pubsub->node->publisher, pubsub->roll_call_mark);
}

static uint32_t attendance_of(const struct node_core *node, const struct node_replica *replica)
{
    struct consensus_info info;
    uint8_t generation[12];
    shard_group_info(replica->consensus, &info);
    base_put_le64(generation, info.generation.round);
    base_put_le32(generation + 8, info.generation.node);
    const bool leads =
        replica->service != NULL &&
        shard_service_answer_roll_call(replica->service, &node->clocks, node->now_ms);
    return (uint32_t)base_hash(base_bytes_of(generation, sizeof(generation))) << 2 | WIRE_ATTENDS |
           (leads ? WIRE_ATTENDS_AS_LEADER : 0);
}

static void roll_call_answer(struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    struct base_builder groups = base_builder_empty(node->allocator);
    uint8_t id[sizeof(uint64_t)];
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->consensus == NULL)
            continue;
        uint8_t *at = base_builder_grow(&groups, WIRE_ATTENDANCE_SIZE);
        base_put_le32(at, replica->group);
        base_put_le32(at + 4, attendance_of(node, replica));
    }
    base_put_le64(id, pubsub->roll_call);
    pubsub->roll_call = 0;
    pubsub->roll_call_mark = wire_publisher_add(
        node->publisher, (struct wire_published){.kind = WIRE_ROLL_CALL_ANSWERED,
                                                 .channel = base_bytes_of(id, sizeof(id)),
                                                 .text = base_builder_bytes(&groups)});
    base_builder_fini(&groups);
}

/* ---- The turn ---- */

/* Any write may meet an expired key or be muted, so a node can owe an event or a report without a ticket. */
static void publisher_turn(struct node_pubsub *pubsub)
{
    struct node_core *node = pubsub->node;
    struct wire_submission submission;
    uint32_t nodes[CLUSTER_REPLICAS_MAX];
    const uint32_t events = events_of(&node->map);
    if (events != 0)
        muted_writes_note(pubsub);
    if (is_called(pubsub))
        roll_call_answer(pubsub);
    wire_publisher_bind(node->publisher, events,
                        events != 0 && (may_owe_events(pubsub) ||
                                        wire_publisher_session(node->publisher)->is_down));
    if (wire_publisher_wake_at_us(node->publisher) > node->now_ms * 1000)
        return;
    const struct cluster_map_group *placement =
        cluster_map_find_group(&node->map, CLUSTER_PLACEMENT_GROUP);
    for (uint32_t i = 0; i < placement->replica_count; i++)
        nodes[i] = placement->replicas[i].node;
    if (wire_publisher_turn(node->publisher, nodes, placement->replica_count, node->now_ms * 1000,
                            &submission))
        send_to(pubsub, (struct shard_publisher_address){.node = submission.node}, &submission.body,
                submission.payload);
}

/* A transfer may make a node the leader while it stops. Nobody could then fetch its state, or take its last batch. */
static void leadership_pass_on(struct node_pubsub *pubsub)
{
    struct node_core *node = pubsub->node;
    struct consensus_info info;
    if (node_pubsub_is_drained(pubsub) || !node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info))
        return;
    struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (info.role == CONSENSUS_LEADER && !info.transferring && node_hears_a_member(node, replica))
        (void)node_hand_over_to(node, replica, 0 /* any voter */, NODE_STOP_WHY);
}

uint64_t node_pubsub_turn(struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    /* A start may take long, and routers can connect only from the first turn on. The last process may have confirmed a term. */
    if (pubsub->relay.serves_at_ms == BASE_NEVER) {
        pubsub->relay.serves_at_ms = node->now_ms + SHARD_RELAY_WARM_UP_MS;
        pubsub->others_until_ms = node->now_ms + TERM_WAIT_MS;
    }
    if (!node_serves(node))
        return BASE_NEVER;
    /* A request's deadline is at most request_time_max_ms away. The clocks may differ in their rates. */
    pubsub->sequencer.late_ms = node->config.request_time_max_ms * 11 / 10 + SHARD_SERVICE_LAG_MS;
    leadership_follow(pubsub);
    leadership_pass_on(pubsub);
    if (pubsub->map_version != node->map.version && pubsub->owner.node == node->config.id)
        shard_sequencer_follow_map(&pubsub->sequencer, events_of(&node->map), node->now_ms);
    pubsub->map_version = node->map.version;
    publisher_turn(pubsub);
    uint64_t at_ms = ask(pubsub);
    if (is_sequencer(pubsub) && pubsub->sequencer.due_ms <= node->now_ms)
        shard_sequencer_turn(&pubsub->sequencer, node->now_ms);
    if (is_sequencer(pubsub))
        at_ms = base_earlier(at_ms, pubsub->sequencer.due_ms);
    if (is_called(pubsub))
        at_ms = 0;
    uint64_t publisher_us = wire_publisher_wake_at_us(node->publisher);
    if (publisher_us != BASE_NEVER)
        at_ms = base_earlier(at_ms, (publisher_us + 999) / 1000);
    return at_ms > node->now_ms ? at_ms : node->now_ms;
}

/* A message that has waited during the pause shows only a part of it, so the node stops serving at once. But a
 * successor's question shows all the time that was missed before it was sent. Most gaps are only a quick message, and
 * must not cost the state. */
void node_pubsub_clock_stood(struct node_pubsub *pubsub, uint64_t missed_ms)
{
    pubsub->kept_until_ms -= base_earlier(missed_ms, pubsub->kept_until_ms);
    pubsub->term_until_ms = pubsub->confirmed_ms = pubsub->ask_at_ms = 0;
    memset(pubsub->voters, 0, sizeof(pubsub->voters));
}

void node_pubsub_stop(struct node_pubsub *pubsub)
{
    pubsub->stop_until_ms = pubsub->node->now_ms + TERM_MS;
}

/* During each transfer a node knows no leader. So it gives up only if it hears nobody who could become one. */
bool node_pubsub_is_drained(const struct node_pubsub *pubsub)
{
    const struct node_core *node = pubsub->node;
    if (pubsub->stop_until_ms == BASE_NEVER || node->now_ms >= pubsub->stop_until_ms)
        return true;
    const struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (replica != NULL && (replica->consensus == NULL || !node_hears_a_member(node, replica)))
        return leader_node(pubsub) == 0 || wire_publisher_is_drained(node->publisher);
    return !(is_state_current(pubsub) && pubsub->sequencer.count > 0) &&
           wire_publisher_is_drained(node->publisher);
}
