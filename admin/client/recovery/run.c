/*
 * A run is a series of rounds of questions. Answers only fill the present round. The tick that finds the round
 * complete judges the answers, and begins the next round.
 */
#include "admin/client/recovery/run.h"

#include "admin/client/recovery/run_int.h"
#include "admin/cli/text.h"
#include "admin/client/leader.h"
#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "ring/cluster/codec.h"

enum {
    LOOK_AGAIN_MS = 100,
    SILENCES_MAX = 3, /* After so many tries without an answer, a leader may be on another node. */
};

static bool has_ended(const struct admin_recover_run *run)
{
    return run->step >= ADMIN_RECOVER_DONE;
}

/* Ends the run with the plan's refusal. After the fence it is too late to say that nothing was changed. */
static void take_refusal(struct admin_recover_run *run)
{
    run->why = run->plan.refusal;
    run->step = run->step == ADMIN_RECOVER_LOOK ? ADMIN_RECOVER_REFUSED : ADMIN_RECOVER_FAILED;
}

static void free_copy(void *message)
{
    if (message != NULL)
        protobuf_c_message_free_unpacked(message, NULL);
}

/* ---- Beginning rounds ---- */

static void begin(struct admin_recover_run *run, enum admin_recover_step step,
                  enum admin_recover_topic topic)
{
    if (step != run->step)
        run->waits_for.text[0] = '\0';
    run->step = step;
    run->topic = topic;
    admin_recover_round_clear(&run->round);
}

/* A survivor that was being removed may have left the map in step 3, and then answers no more. */
static void ask_survivors(struct admin_recover_run *run, enum admin_recover_step step,
                          enum admin_recover_topic topic)
{
    begin(run, step, topic);
    for (uint32_t at = 0; at < run->survey.count; at++) {
        uint32_t node = run->survey.nodes[at];
        if (step != ADMIN_RECOVER_SPREAD || cluster_map_find_node(&run->survey.map, node) != NULL)
            admin_recover_round_add(&run->round, node, 0);
    }
}

static void ask_node(struct admin_recover_run *run, enum admin_recover_topic topic, uint32_t node)
{
    begin(run, run->step, topic);
    admin_recover_round_add(&run->round, node, 0);
}

/* Asks the leaders of the map's groups from position `first` to before `end`. */
static void ask_leaders(struct admin_recover_run *run, enum admin_recover_step step, uint32_t first,
                        uint32_t end)
{
    begin(run, step, ADMIN_RECOVER_ASKS_STEP);
    for (uint32_t i = first; i < end; i++) {
        uint32_t group = run->survey.map.groups[i].id;
        uint32_t node = admin_recover_survey_judge(&run->survey, group).leader.node;
        admin_recover_round_add(&run->round, node != 0 ? node : run->survey.nodes[0], group);
    }
}

static void look_again(struct admin_recover_run *run, uint64_t now_ms)
{
    run->paused_until_ms = now_ms + LOOK_AGAIN_MS;
    ask_survivors(run, run->step, ADMIN_RECOVER_ASKS_LOOKS);
}

/* Takes the survivors from the survey's map, and asks them. */
static void begin_look(struct admin_recover_run *run)
{
    struct admin_recover_survey *survey = &run->survey;
    survey->count = admin_recover_plan_survivors(&survey->map, &run->config.wish, survey->nodes);
    ask_survivors(run, ADMIN_RECOVER_LOOK, ADMIN_RECOVER_ASKS_LOOKS);
    if (survey->count == 0)
        admin_fail_with(&run->plan.refusal, ADMIN_RECOVER_NO_SURVIVOR,
                        "--lost names all nodes, but a recovery needs one that survives. "
                        "If all are lost, restore a backup into a new cluster");
    if (run->plan.refusal.kind != ADMIN_RECOVER_NO_REFUSAL)
        take_refusal(run);
}

/* ---- Judging complete rounds ---- */

static void make_plan(struct admin_recover_run *run)
{
    uint32_t nodes[CLUSTER_MAP_NODES_MAX];
    uint32_t count = admin_recover_plan_survivors(&run->survey.map, &run->config.wish, nodes);
    if (count != run->survey.count || memcmp(nodes, run->survey.nodes, count * sizeof(*nodes)) != 0)
        begin_look(run); /* The survivors' map is not the one with which the run began. */
    else if (admin_recover_plan_make(&run->survey, &run->config.wish, &run->plan))
        begin(run, ADMIN_RECOVER_PLANNED, ADMIN_RECOVER_ASKS_STEP);
    else
        take_refusal(run);
}

static void begin_force(struct admin_recover_run *run)
{
    const struct admin_recover_plan *plan = &run->plan;
    if (!admin_recover_plan_choose(&run->survey, &run->config.wish, &run->plan)) {
        take_refusal(run);
        return;
    }
    begin(run, ADMIN_RECOVER_FORCE, ADMIN_RECOVER_ASKS_STEP);
    for (uint32_t at = 0; at < run->survey.count; at++) {
        bool forces = false;
        for (uint32_t i = 0; i < plan->group_count; i++)
            forces |= plan->groups[i].fate == ADMIN_RECOVER_IS_FORCED &&
                      plan->groups[i].node == run->survey.nodes[at];
        if (forces)
            admin_recover_round_add(&run->round, run->survey.nodes[at], 0);
    }
}

/* A group may lack a majority that it had in the plan: it has applied a change of members since. A node
 * that has just started may also seem to lack its replicas, so the run waits in both cases. */
static void await_leaders(struct admin_recover_run *run, uint64_t now_ms)
{
    uint32_t groups[CLUSTER_GROUPS_MAX];
    uint32_t count = admin_recover_survey_groups(&run->survey, groups);
    for (uint32_t i = 0; i < count; i++) {
        struct admin_recover_finding finding = admin_recover_survey_judge(&run->survey, groups[i]);
        if (finding.leader.look != NULL)
            continue;
        run->waits_for = admin_text("shard %u has no leader%s", groups[i],
                                    finding.lacks_majority
                                        ? ", and has lost its majority since the plan was made; "
                                          "a new plan would force it too"
                                        : " yet");
        look_again(run, now_ms);
        return;
    }
    ask_leaders(run, ADMIN_RECOVER_MEMBERS, 0, 1);
}

static void await_spread(struct admin_recover_run *run, uint64_t now_ms)
{
    for (size_t i = 0; i < run->round.count; i++) {
        uint32_t node = run->round.questions[i].node;
        if (run->survey.looks[admin_recover_survey_find(&run->survey, node)]->hold !=
            run->plan.number)
            continue;
        run->waits_for = admin_text("node %u does not have the new map yet", node);
        look_again(run, now_ms);
        return;
    }
    run->step = ADMIN_RECOVER_DONE;
}

/* Asks a survivor for its map or access record if that is newer than the run's. False: none is. */
static bool fetch_newer(struct admin_recover_run *run, uint64_t now_ms)
{
    const struct admin_recover_survey *survey = &run->survey;
    uint32_t map_at = 0, access_at = 0;
    for (uint32_t at = 0; at < survey->count; at++) {
        if (survey->looks[at]->map_version > survey->looks[map_at]->map_version)
            map_at = at;
        if (survey->looks[at]->access_version > survey->looks[access_at]->access_version)
            access_at = at;
    }
    bool lacks_map =
        survey->looks[map_at]->map_version > (run->map == NULL ? 0 : survey->map.version);
    bool lacks_access =
        survey->looks[access_at]->access_version > (run->access == NULL ? 0 : run->access->version);
    enum admin_recover_topic topic = lacks_map ? ADMIN_RECOVER_ASKS_MAP : ADMIN_RECOVER_ASKS_ACCESS;
    if (!lacks_map && !lacks_access)
        return false;
    if (topic == run->topic) /* The answer was an old one, or a crash has set the node back. */
        look_again(run, now_ms);
    else
        ask_node(run, topic, survey->nodes[lacks_map ? map_at : access_at]);
    return true;
}

static void judge_survey(struct admin_recover_run *run, uint64_t now_ms)
{
    if (fetch_newer(run, now_ms))
        return;
    if (run->step == ADMIN_RECOVER_LOOK)
        make_plan(run);
    else if (run->step == ADMIN_RECOVER_CHOOSE)
        begin_force(run);
    else
        await_leaders(run, now_ms);
}

/* The node that has made a change of the map is asked until it shows the map with that change. */
static void judge_change(struct admin_recover_run *run, uint64_t now_ms)
{
    const struct cluster_map *map = &run->survey.map;
    bool opens = run->step == ADMIN_RECOVER_OPEN;
    if (map->recovery.begun > run->plan.number) {
        run->step = ADMIN_FAIL_AS(ADMIN_RECOVER_FAILED, &run->why,
                                  "a later run of `torc-admin recover` has taken over");
    } else if ((opens ? map->recovery.ended : map->recovery.begun) < run->plan.number) {
        if (run->topic == ADMIN_RECOVER_ASKS_MAP)
            run->paused_until_ms = now_ms + LOOK_AGAIN_MS;
        ask_node(run, ADMIN_RECOVER_ASKS_MAP, run->round.questions[0].node);
    } else if (opens) {
        ask_survivors(run, ADMIN_RECOVER_SPREAD, ADMIN_RECOVER_ASKS_LOOKS);
    } else {
        ask_leaders(run, ADMIN_RECOVER_DRAIN, 1, map->group_count);
    }
}

static void begin_settle(struct admin_recover_run *run)
{
    const Torc__Wire__ShardReport *reports[CLUSTER_GROUPS_MAX];
    for (size_t i = 0; i < run->round.count; i++)
        reports[i] = run->reports[i]->report;
    if (admin_recover_verdict_make(&run->survey.map, reports, &run->verdict))
        ask_leaders(run, ADMIN_RECOVER_SETTLE, 1, run->survey.map.group_count);
    else
        run->step = ADMIN_FAIL_AS(ADMIN_RECOVER_FAILED, &run->why,
                                  "all shards have closed their logs, so none can take a vnode");
}

static void judge_round(struct admin_recover_run *run, uint64_t now_ms)
{
    switch (run->step) {
    case ADMIN_RECOVER_FENCE:
        ask_survivors(run, ADMIN_RECOVER_CHOOSE, ADMIN_RECOVER_ASKS_LOOKS);
        return;
    case ADMIN_RECOVER_FORCE:
        ask_survivors(run, ADMIN_RECOVER_ELECT, ADMIN_RECOVER_ASKS_LOOKS);
        return;
    case ADMIN_RECOVER_MEMBERS:
    case ADMIN_RECOVER_OPEN:
        judge_change(run, now_ms);
        return;
    case ADMIN_RECOVER_DRAIN:
        begin_settle(run);
        return;
    case ADMIN_RECOVER_SETTLE:
        ask_leaders(run, ADMIN_RECOVER_OPEN, 0, 1);
        return;
    case ADMIN_RECOVER_SPREAD:
        await_spread(run, now_ms);
        return;
    default:
        judge_survey(run, now_ms);
    }
}

/* ---- Time ---- */

static bool asks_leaders(const struct admin_recover_run *run)
{
    return run->topic == ADMIN_RECOVER_ASKS_STEP && run->step >= ADMIN_RECOVER_MEMBERS;
}

/* Sends the next try to the node that was named as the leader, or else to the next survivor. */
static void redirect(const struct admin_recover_run *run, struct admin_recover_question *question,
                     uint32_t named)
{
    const struct admin_recover_survey *survey = &run->survey;
    bool survives = admin_recover_survey_find(survey, named) < survey->count;
    question->node =
        admin_leader_next(survey->nodes, survey->count, question->node, survives ? named : 0);
}

void admin_recover_run_tick(struct admin_recover_run *run, uint64_t now_ms, uint64_t unix_ms)
{
    run->unix_ms = unix_ms;
    while (!has_ended(run) && run->step != ADMIN_RECOVER_PLANNED &&
           admin_recover_round_first(&run->round) == NULL)
        judge_round(run, now_ms);
    if (has_ended(run) || now_ms < run->paused_until_ms)
        return;
    for (size_t i = 0; i < run->round.count; i++) {
        struct admin_recover_question *question = &run->round.questions[i];
        if (!admin_recover_question_take(question, now_ms))
            continue;
        if (asks_leaders(run) && question->silences % (SILENCES_MAX + 1) == 0)
            redirect(run, question, 0 /* no node was named */);
        admin_recover_question_send(run, question);
    }
}

/* ---- Answers ---- */

/* The fields that RecoverReply and Result have in common. */
struct outcome {
    uint32_t node;
    uint64_t id;
    enum torc_status status;
    const char *text;
    uint32_t leader_node;
};

/* Returns the question if the answer is TORC_OK. Deals with all other answers. */
static struct admin_recover_question *take_outcome(struct admin_recover_run *run,
                                                   struct outcome outcome)
{
    struct admin_recover_question *question = admin_recover_round_find(&run->round, outcome.id);
    const char *text = outcome.text[0] != '\0' ? outcome.text : torc_status_text(outcome.status);
    if (question == NULL || (!asks_leaders(run) && outcome.node != question->node))
        return NULL;
    if (outcome.status == TORC_OK) {
        question->node = outcome.node;
        return question;
    }
    if (outcome.status == TORC_NOT_LEADER || outcome.status == TORC_BUSY ||
        outcome.status == TORC_UNKNOWN || outcome.status == TORC_TIMEOUT) {
        admin_recover_question_defer(question, text);
        if (outcome.status == TORC_NOT_LEADER && asks_leaders(run) &&
            outcome.node == question->node)
            redirect(run, question, outcome.leader_node);
    } else if (run->step == ADMIN_RECOVER_SPREAD) {
        run->step =
            ADMIN_RECOVER_DONE; /* The recovery has ended, whatever happens to a node now. */
    } else if (run->step == ADMIN_RECOVER_LOOK) {
        admin_fail_with(&run->plan.refusal, ADMIN_RECOVER_UNFIT_SURVIVOR,
                        "node %u cannot take part: %s. Repair it (docs/run/repair.md), "
                        "or switch it off and add it to --lost",
                        outcome.node, text);
        take_refusal(run);
    } else {
        run->step = ADMIN_FAIL_AS(ADMIN_RECOVER_FAILED, &run->why, "node %u has refused a step: %s",
                                  outcome.node, text);
    }
    return NULL;
}

static void keep(Torc__Wire__RecoverReply **kept, const struct wire_envelope *envelope)
{
    free_copy(*kept);
    *kept = torc__wire__recover_reply__unpack(NULL, envelope->body.size, envelope->body.data);
    TORC_ASSERT(*kept != NULL); /* The caller has unpacked the same bytes. */
}

static void take_reply(struct admin_recover_run *run, const struct wire_envelope *envelope,
                       const Torc__Wire__RecoverReply *reply)
{
    struct admin_recover_question *question = take_outcome(
        run, (struct outcome){envelope->node, reply->id, (enum torc_status)reply->status,
                              reply->text, reply->leader_node});
    if (question == NULL)
        return;
    question->is_done = true;
    bool is_look = run->topic == ADMIN_RECOVER_ASKS_LOOKS,
         is_report = run->step == ADMIN_RECOVER_DRAIN;
    if ((is_look && !admin_recover_look_is_valid(reply->look)) ||
        (is_report && !admin_recover_report_is_valid(reply->report, run->survey.map.vnode_bits))) {
        run->step = ADMIN_FAIL_AS(
            ADMIN_RECOVER_FAILED, &run->why,
            "the answer of node %u cannot be read; use the torc-admin of the nodes' version",
            envelope->node);
    } else if (is_report) {
        keep(&run->reports[question - run->round.questions], envelope);
    } else if (is_look) {
        uint32_t at = admin_recover_survey_find(&run->survey, question->node);
        keep(&run->looks[at], envelope);
        run->survey.looks[at] = run->looks[at]->look;
        if (run->step != ADMIN_RECOVER_LOOK && run->step != ADMIN_RECOVER_SPREAD &&
            reply->look->number != run->plan.number)
            run->step =
                ADMIN_FAIL_AS(ADMIN_RECOVER_FAILED, &run->why,
                              "node %u obeys another run of `torc-admin recover`", envelope->node);
    }
}

static void take_result(struct admin_recover_run *run, const struct wire_envelope *envelope,
                        const Torc__Wire__Result *result)
{
    struct admin_recover_question *question = take_outcome(
        run, (struct outcome){envelope->node, result->id, (enum torc_status)result->status,
                              result->text, result->leader_node});
    if (question != NULL)
        question->is_done = run->step == ADMIN_RECOVER_MEMBERS || run->step == ADMIN_RECOVER_OPEN;
}

static void take_map(struct admin_recover_run *run, const struct wire_envelope *envelope,
                     const Torc__Wire__MapReply *reply)
{
    if (reply->map == NULL || (run->map != NULL && reply->map->version <= run->survey.map.version))
        return;
    if (cluster_map_read(reply->map, &run->survey.map) != TORC_OK) {
        run->step = ADMIN_FAIL_AS(
            ADMIN_RECOVER_FAILED, &run->why,
            "the map of node %u cannot be read; use the torc-admin of the nodes' version",
            envelope->node);
        return;
    }
    free_copy(run->map);
    run->map = torc__wire__map_reply__unpack(NULL, envelope->body.size, envelope->body.data);
    TORC_ASSERT(run->map != NULL);
}

static void take_access(struct admin_recover_run *run, const struct wire_envelope *envelope)
{
    Torc__Wire__AccessRecord *record =
        torc__wire__access_record__unpack(NULL, envelope->payload.size, envelope->payload.data);
    if (record == NULL || record->version <= (run->access == NULL ? 0 : run->access->version)) {
        free_copy(record);
        return;
    }
    free_copy(run->access);
    run->access = record;
}

void admin_recover_run_receive(struct admin_recover_run *run, const struct wire_envelope *envelope,
                               const ProtobufCMessage *body)
{
    if (has_ended(run) ||
        admin_recover_survey_find(&run->survey, envelope->node) == run->survey.count)
        return;
    bool is_map = envelope->type == WIRE_TYPE_MAP && run->topic == ADMIN_RECOVER_ASKS_MAP;
    bool is_access = envelope->type == WIRE_TYPE_ACCESS && run->topic == ADMIN_RECOVER_ASKS_ACCESS;
    if (envelope->type == WIRE_TYPE_RECOVER_REPLY) {
        take_reply(run, envelope, (const Torc__Wire__RecoverReply *)body);
    } else if (envelope->type == WIRE_TYPE_RESULT) {
        take_result(run, envelope, (const Torc__Wire__Result *)body);
    } else if ((is_map || is_access) && envelope->node == run->round.questions[0].node) {
        /* These answers have no id. Their versions show whether they are old. */
        run->round.questions[0].is_done = true;
        if (is_map)
            take_map(run, envelope, (const Torc__Wire__MapReply *)body);
        else
            take_access(run, envelope);
    }
}

/* ---- The run ---- */

struct admin_recover_run *admin_recover_run_new(const struct admin_recover_config *config)
{
    TORC_ASSERT(config->id != 0);
    struct admin_recover_run *run = base_alloc_zero(config->allocator, sizeof(*run));
    run->config = *config;
    run->round.allocator = config->allocator;
    /* So late answers to another run have other ids. */
    run->round.first_id = base_hash_seeded(base_bytes_text("questions"), config->id);
    cluster_map_init(&run->survey.map, config->allocator);
    cluster_map_copy(&run->survey.map, config->map);
    begin_look(run);
    return run;
}

void admin_recover_run_free(struct admin_recover_run *run)
{
    if (run == NULL)
        return;
    for (size_t i = 0; i < CLUSTER_MAP_NODES_MAX; i++)
        free_copy(run->looks[i]);
    for (size_t i = 0; i < CLUSTER_GROUPS_MAX; i++)
        free_copy(run->reports[i]);
    free_copy(run->map);
    free_copy(run->access);
    admin_recover_verdict_fini(&run->verdict, run->config.allocator);
    admin_recover_round_fini(&run->round);
    cluster_map_fini(&run->survey.map);
    base_free(run->config.allocator, run, sizeof(*run));
}

void admin_recover_run_apply(struct admin_recover_run *run)
{
    TORC_ASSERT(run->step == ADMIN_RECOVER_PLANNED);
    ask_survivors(run, ADMIN_RECOVER_FENCE, ADMIN_RECOVER_ASKS_STEP);
}

enum admin_recover_step admin_recover_run_step(const struct admin_recover_run *run)
{
    return run->step;
}

const char *admin_recover_run_text(struct admin_recover_run *run)
{
    const struct admin_recover_question *question = admin_recover_round_first(&run->round);
    if (run->step == ADMIN_RECOVER_REFUSED || run->step == ADMIN_RECOVER_FAILED)
        return run->why.text;
    bool is_silent = question != NULL && question->silences > 1;
    if (!is_silent && (question == NULL || question->obstacle[0] == '\0') &&
        run->waits_for.text[0] != '\0')
        return run->waits_for.text;
    if (question == NULL)
        return "";
    if (is_silent || question->obstacle[0] == '\0')
        ADMIN_FAIL_INTO(&run->why, "node %u does not answer", question->node);
    else if (asks_leaders(run))
        ADMIN_FAIL_INTO(&run->why, "shard %u: %s", question->group, question->obstacle);
    else
        ADMIN_FAIL_INTO(&run->why, "node %u: %s", question->node, question->obstacle);
    return run->why.text;
}

const struct admin_recover_plan *admin_recover_run_plan(const struct admin_recover_run *run)
{
    return &run->plan;
}

const struct cluster_map *admin_recover_run_map(const struct admin_recover_run *run)
{
    return &run->survey.map;
}

void admin_recover_run_access(const struct admin_recover_run *run, struct access_record *record)
{
    if (run->access != NULL)
        (void)access_record_read(run->access, record);
}
