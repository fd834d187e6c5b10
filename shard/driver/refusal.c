#include "shard/driver/refusal.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "lib/base/advice.h"
#include "lib/base/alloc.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/notify.h"
#include "lib/base/version.h"
#include "lib/base/whole_file.h"
#include "lib/monitor/driver/endpoint.h"
#include "lib/net/net.h"
#include "lib/wire/troubles.h"
#include "shard/driver/access_file.h"
#include "shard/driver/answer.h"
#include "shard/driver/caller.h"
#include "shard/driver/rebuild.h"
#include "shard/store/driver/damage.h"
#include "shard/store/driver/directory.h"
#include "shard/store/driver/renewal.h"
#include "shard/store/driver/rocks.h"
#include "lib/wire/bundle.h"
#include "lib/wire/dedup.h"

enum {
    REFUSAL_ARGUMENTS_SIZE = 128 << 10,
    REFUSAL_ARGUMENTS_MAX = 256,
    REFUSAL_LOOK_MS = 100,
    REFUSAL_QUEUE_MAX = 1024,
    REFUSAL_MESSAGE_SIZE_MAX = 64 << 20, /* Requests up to this size are read and refused. */
    REFUSAL_ARENA_SIZE = 1 << 20,
};

struct refusal {
    const struct shard_driver_config *config;
    struct store_superblock *superblock;
    struct wire_reason trouble;
    struct store_renewal *renewal; /* The map that was given up; NULL: the state is damaged. */
    bool ended;                    /* `init` has decided: the node itself starts next. */
    struct net *net;
    struct monitor_endpoint *endpoint; /* NULL without http.listen. */
    struct shard_rebuild *rebuild;     /* NULL: only an operator repairs this node. */
    struct access_record access;       /* From the file. This node learns of no later change. */
    uv_timer_t look;
    struct wire_arena *arena;
    uint64_t number; /* Number of the last message sent. */
    uint64_t started_ms;
    uv_loop_t loop;
    uv_signal_t terminate, interrupt;
};

/* ---- Answers ---- */

static struct shard_answer answer_to(struct refusal *refusal, uint64_t route)
{
    return (struct shard_answer){.net = refusal->net,
                                 .superblock = refusal->superblock,
                                 .route = route,
                                 .number = ++refusal->number};
}

static void answer(struct refusal *refusal, uint64_t route, enum wire_type type,
                   const ProtobufCMessage *body)
{
    const struct shard_answer to = answer_to(refusal, route);
    shard_answer_send(&to, type, body);
}

static void answer_diagnose(struct refusal *refusal, uint64_t route)
{
    const struct shard_answer to = answer_to(refusal, route);
    shard_answer_diagnostics(&to, base_bytes_of(NULL, 0) /* metrics */);
}

static void answer_status(struct refusal *refusal, uint64_t route,
                          const Torc__Wire__StatusRequest *request)
{
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    reply.id = request->id;
    reply.node = refusal->superblock->node;
    reply.storage = (ProtobufCBinaryData){
        .len = WIRE_ID_SIZE, .data = (uint8_t *)(uintptr_t)refusal->superblock->storage_id};
    reply.incarnation = refusal->superblock->incarnation;
    reply.uptime_ms = base_clock_ms(CLOCK_BOOTTIME) - refusal->started_ms;
    reply.version = (char *)(uintptr_t)TORC_VERSION;
    reply.level_min = TORC_LEVEL_MIN;
    reply.level_max = TORC_LEVEL_MAX;
    reply.level = refusal->superblock->feature_level;
    reply.initialised = 1; /* The node has a map, but that is in the state, which is not opened. */
    WIRE_REASON_SET(&reply, trouble, &refusal->trouble);
    answer(refusal, route, WIRE_TYPE_STATUS, &reply.base);
}

static void answer_requests(struct refusal *refusal, uint64_t route,
                            const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    struct wire_bundle bundle;
    struct base_bytes requests;
    const Torc__Wire__Request *part;
    if (wire_bundle_read(envelope, body, &bundle) != TORC_OK)
        return;
    while ((part = wire_bundle_next_request(&bundle, &requests)) != NULL) {
        Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
        reply.group = part->group;
        answer(refusal, route, WIRE_TYPE_REPLY, &reply.base);
    }
}

static void answer_map_request(struct refusal *refusal, uint64_t route)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    answer(refusal, route, WIRE_TYPE_MAP, &reply.base);
}

/* Takes the addresses of peers that have moved. This node cannot announce an address of its own. */
static void answer_place(struct refusal *refusal, uint64_t route, const Torc__Wire__Place *place)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    if (place->change_case != TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES || place->id == 0)
        return;
    if (refusal->rebuild != NULL)
        shard_rebuild_add_addresses(refusal->rebuild, place->announce_addresses);
    result.id = place->id;
    result.status = place->announce_addresses->own[0] == '\0' ? TORC_OK : TORC_INVALID;
    answer(refusal, route, WIRE_TYPE_RESULT, &result.base);
}

/* A tool that has the rows read repeats the step at which the node met the damage. Without an answer
 * the tool would wait for its long timeout. */
static void answer_backup(struct refusal *refusal, uint64_t route,
                          const Torc__Wire__Backup *request)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    if (request->step != TORC__WIRE__BACKUP__STEP__SUM || refusal->renewal != NULL)
        return;
    result.id = request->id;
    result.status = TORC_DAMAGED;
    result.text = (char *)(uintptr_t) "has found that its state is damaged";
    answer(refusal, route, WIRE_TYPE_BACKUP_REPLY, &result.base);
}

static void answer_recover(struct refusal *refusal, uint64_t route,
                           const Torc__Wire__Recover *request)
{
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    reply.id = request->id;
    reply.status = refusal->renewal == NULL ? TORC_DAMAGED : TORC_CONDITION;
    reply.text = (char *)(uintptr_t)refusal->trouble.text;
    answer(refusal, route, WIRE_TYPE_RECOVER_REPLY, &reply.base);
}

/* ---- Another first map ---- */

/* Replaces the note, or ends the process: after a failed write either note may be on the disk. */
static void note_replace(const struct refusal *refusal)
{
    if (store_renewal_write(refusal->config->dir, refusal->renewal))
        return;
    base_log(BASE_LOG_ERROR, "refused",
             "node=%" PRIu64 " dir=\"%s\" why=\"cannot write the file " STORE_RENEWAL_FILE
             ": %s\" remedy=\"see that this directory can be written to, start the node again, and "
             "run `torc-admin init` again\"",
             refusal->config->node, refusal->config->dir, strerror(errno));
    base_log_flush();
    _exit(1);
}

/* Ends this run without an answer. `init` asks again, and the next start answers. */
static void end(struct refusal *refusal)
{
    refusal->ended = true;
    uv_stop(&refusal->loop);
}

/* Takes a step of `init`. Returns TORC_OK, or why the step is refused. */
static enum torc_status renewal_step(struct refusal *refusal, const Torc__Wire__Renewal *asked)
{
    struct store_renewal *renewal = refusal->renewal;
    if (asked->step == TORC__WIRE__RENEWAL_STEP__ASK)
        return TORC_OK;
    if (asked->step == TORC__WIRE__RENEWAL_STEP__RETIRE) {
        if (asked->birth != renewal->birth)
            return TORC_STALE;
        if (asked->token != renewal->token) {
            renewal->token = asked->token;
            note_replace(refusal);
        }
        return TORC_OK;
    }
    /* Another `init` has begun since, and only that one may go on. */
    if (asked->token != renewal->token)
        return TORC_STALE;
    if (asked->step == TORC__WIRE__RENEWAL_STEP__RESET) {
        renewal->stage = STORE_RENEWAL_RESETTING;
        note_replace(refusal);
    } else if (!store_renewal_remove(refusal->config->dir)) {
        return TORC_IO;
    }
    end(refusal);
    return TORC_OK;
}

static void answer_init(struct refusal *refusal, uint64_t route, const Torc__Wire__Init *init)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    Torc__Wire__Renewal renewal = TORC__WIRE__RENEWAL__INIT;
    struct wire_reason why;
    result.status = refusal->renewal == NULL ? TORC_DAMAGED : TORC_EXISTS;
    result.text = (char *)(uintptr_t)refusal->trouble.text;
    if (refusal->renewal != NULL && init->renewal != NULL) {
        enum torc_status status = renewal_step(refusal, init->renewal);
        if (refusal->ended)
            return;
        result.status = (uint32_t)status;
        why = status == TORC_IO   ? WIRE_REASON(NOTE_STAYS, STORE_RENEWAL_FILE)
              : status == TORC_OK ? WIRE_REASON(NONE)
                                  : WIRE_REASON(OTHER_INIT);
        WIRE_REASON_SET(&result, text, &why);
        renewal.state = TORC__WIRE__RENEWAL_STATE__RETIRED;
        renewal.token = refusal->renewal->token;
        renewal.birth = refusal->renewal->birth;
        renewal.made_ms = refusal->renewal->made_ms;
        renewal.map =
            (ProtobufCBinaryData){.len = refusal->renewal->map.size,
                                  .data = (uint8_t *)(uintptr_t)refusal->renewal->map.data};
        result.renewal = &renewal;
    }
    answer(refusal, route, WIRE_TYPE_RESULT, &result.base);
}

/* Whether a message is for this node and cluster. Tools that know nothing but an address may ask
 * for the status and the map without a cluster id. */
static bool is_answered(const struct refusal *refusal, const struct wire_envelope *envelope)
{
    static const struct wire_id none;
    bool looks =
        envelope->type == WIRE_TYPE_STATUS_REQUEST || envelope->type == WIRE_TYPE_MAP_REQUEST;
    bool ours = memcmp(envelope->cluster.bytes, refusal->superblock->cluster_id, WIRE_ID_SIZE) == 0;
    bool open = looks && memcmp(&envelope->cluster, &none, sizeof(none)) == 0;
    return (ours || open) && wire_envelope_is_for(envelope, refusal->superblock->node,
                                                  refusal->superblock->incarnation);
}

static bool admits(void *context, const struct net_key *key)
{
    const struct refusal *refusal = context;
    return access_record_find_key(&refusal->access, key->bytes) != NULL;
}

static bool is_denied(const struct refusal *refusal, const struct wire_envelope *envelope,
                      const ProtobufCMessage *body)
{
    const struct access_caller caller = shard_caller_of(refusal->net, envelope);
    return access_denial(access_caller_role(&caller, &refusal->access), envelope, body) != NULL;
}

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    struct refusal *refusal = context;
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    if (refusal->ended || wire_envelope_read(message, &envelope) != TORC_OK ||
        !is_answered(refusal, &envelope) ||
        wire_body_read(refusal->arena, &envelope, &body) != TORC_OK ||
        is_denied(refusal, &envelope, body))
        return;
    if (envelope.type == WIRE_TYPE_STATUS_REQUEST)
        answer_status(refusal, route, (const Torc__Wire__StatusRequest *)body);
    else if (wire_type_has_requests(envelope.type))
        answer_requests(refusal, route, &envelope, body);
    else if (envelope.type == WIRE_TYPE_MAP_REQUEST)
        answer_map_request(refusal, route);
    else if (envelope.type == WIRE_TYPE_PLACE)
        answer_place(refusal, route, (const Torc__Wire__Place *)body);
    else if (envelope.type == WIRE_TYPE_BACKUP)
        answer_backup(refusal, route, (const Torc__Wire__Backup *)body);
    else if (envelope.type == WIRE_TYPE_RECOVER)
        answer_recover(refusal, route, (const Torc__Wire__Recover *)body);
    else if (envelope.type == WIRE_TYPE_INIT)
        answer_init(refusal, route, (const Torc__Wire__Init *)body);
    else if (envelope.type == WIRE_TYPE_DIAGNOSE)
        answer_diagnose(refusal, route);
}

/* ---- Life ---- */

static void on_signal(uv_signal_t *signal, int number)
{
    struct refusal *refusal = signal->data;
    base_log(BASE_LOG_INFO, "stopping", "node=%u signal=%d", refusal->superblock->node, number);
    uv_stop(&refusal->loop);
}

static void on_net_closed(void *context)
{
    struct refusal *refusal = context;
    refusal->net = NULL;
}

static void signal_open(struct refusal *refusal, uv_signal_t *signal, int number)
{
    uv_signal_init(&refusal->loop, signal);
    signal->data = refusal;
    uv_signal_start(signal, on_signal, number);
}

static void on_look(uv_timer_t *timer)
{
    struct refusal *refusal = timer->data;
    if (shard_rebuild_is_due(refusal->rebuild))
        end(refusal);
}

static const char *why_not_ready(void *context)
{
    const struct refusal *refusal = context;
    return refusal->renewal == NULL ? "the node's state is damaged: see docs/run/repair.md"
                                    : "the node waits for `torc-admin init` to be run again";
}

static void write_metrics(void *context, struct monitor_page *page)
{
    const struct refusal *refusal = context;
    monitor_page_add(page, MONITOR_state_damaged, refusal->renewal == NULL);
}

static bool open_endpoint(struct refusal *refusal)
{
    const struct monitor_endpoint_config config = {.listen = refusal->config->http_listen,
                                                   .public_address = refusal->config->listen,
                                                   .own_address = net_address(refusal->net),
                                                   .node = refusal->superblock->node,
                                                   .memory_budget = refusal->config->memory,
                                                   .net = refusal->net,
                                                   .why_not_ready = why_not_ready,
                                                   .write_metrics = write_metrics,
                                                   .context = refusal};
    if (!monitor_endpoint_open(&refusal->loop, &config, &refusal->endpoint))
        return false;
    (void)monitor_endpoint_publish(refusal->endpoint, refusal->config->metrics);
    return true;
}

static void serve(struct refusal *refusal)
{
    uv_timer_init(&refusal->loop, &refusal->look);
    refusal->look.data = refusal;
    if (refusal->rebuild != NULL)
        uv_timer_start(&refusal->look, on_look, REFUSAL_LOOK_MS, REFUSAL_LOOK_MS);
    signal_open(refusal, &refusal->terminate, SIGTERM);
    signal_open(refusal, &refusal->interrupt, SIGINT);
    shard_driver_refuse(refusal->config, refusal->trouble.text);
    base_log(BASE_LOG_INFO, "started", "node=%u incarnation=%u listen=%s state=refused",
             refusal->superblock->node, refusal->superblock->incarnation,
             net_address(refusal->net));
    base_notify_started();
    uv_run(&refusal->loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&refusal->look, NULL);
    uv_close((uv_handle_t *)&refusal->terminate, NULL);
    uv_close((uv_handle_t *)&refusal->interrupt, NULL);
    monitor_endpoint_close(refusal->endpoint);
}

static void close_net(struct refusal *refusal)
{
    net_close(refusal->net, on_net_closed, refusal);
    while (refusal->net != NULL)
        uv_run(&refusal->loop, UV_RUN_NOWAIT);
}

/* Runs until a signal. False: an address cannot be opened. */
static bool run(struct refusal *refusal)
{
    struct net_config net = {.listen = refusal->config->listen,
                             .keys = refusal->config->keys,
                             .queue_max = REFUSAL_QUEUE_MAX,
                             .message_size_max = REFUSAL_MESSAGE_SIZE_MAX,
                             .insecure = refusal->config->insecure};
    struct net_callbacks callbacks = {.on_request = on_request,
                                      .admits = admits,
                                      .on_key_event = net_key_settings_log,
                                      .context = refusal};
    char text[NET_TEXT_SIZE];
    uv_loop_init(&refusal->loop);
    enum torc_status status = net_open(&refusal->loop, &net, &callbacks, text, &refusal->net);
    bool serves = status == TORC_OK && open_endpoint(refusal);
    if (serves)
        serve(refusal);
    if (status == TORC_OK)
        close_net(refusal);
    else
        base_log(BASE_LOG_ERROR, "listen_failed",
                 "node=%u why=\"%s\" remedy=\"" BASE_ADVICE_LISTEN "\"", refusal->superblock->node,
                 text);
    uv_run(&refusal->loop, UV_RUN_DEFAULT);
    uv_loop_close(&refusal->loop);
    return serves;
}

bool shard_refusal_is_due(const struct shard_driver_config *config)
{
    char note[STORE_DAMAGE_TEXT_SIZE];
    struct store_renewal renewal;
    if (store_damage_read(config->dir, note))
        return true;
    if (store_renewal_read(config->dir, &renewal) != TORC_OK)
        return false;
    store_renewal_free(&renewal);
    return true;
}

static struct wire_reason damage_of(const struct shard_driver_config *config, bool is_rebuilt)
{
    char note[STORE_DAMAGE_TEXT_SIZE] = "";
    /* If the note was deleted just now, the text ends early. The next start opens the state. */
    (void)store_damage_read(config->dir, note);
    return is_rebuilt ? WIRE_REASON(STATE_AWAITS_REBUILD, config->dir, STORE_DAMAGE_FILE, note)
                      : WIRE_REASON(STATE_DAMAGED, config->dir, STORE_DAMAGE_FILE, note);
}

int shard_refusal_run(const struct shard_driver_config *config)
{
    char text[STORE_DIRECTORY_TEXT_SIZE], note[STORE_DAMAGE_TEXT_SIZE];
    struct store_renewal renewal = {0};
    const struct store_directory_expectation expectation = shard_rebuild_expectation(config);
    struct store_directory *directory;
    if (store_directory_open(config->dir, &expectation, base_allocator_system(), &directory, text,
                             sizeof(text)) != TORC_OK) {
        shard_driver_refuse(config, text);
        return 1;
    }
    bool is_retired = !store_damage_read(config->dir, note) &&
                      store_renewal_read(config->dir, &renewal) == TORC_OK;
    struct shard_rebuild *rebuild = is_retired ? NULL : shard_rebuild_new(config, directory);
    struct refusal refusal = {.config = config,
                              .rebuild = rebuild,
                              .superblock = store_directory_superblock(directory),
                              .trouble = is_retired ? WIRE_REASON(RETIRED)
                                                    : damage_of(config, rebuild != NULL),
                              .renewal = is_retired ? &renewal : NULL,
                              .arena = wire_arena_new(base_allocator_system(), REFUSAL_ARENA_SIZE),
                              .started_ms = base_clock_ms(CLOCK_BOOTTIME)};
    /* Receivers take each message number of an incarnation once, and numbers begin anew here. */
    refusal.superblock->incarnation++;
    bool good =
        store_superblock_update(store_directory_device(directory), refusal.superblock) == TORC_OK;
    if (!good)
        shard_driver_refuse(config,
                            "its superblock cannot be written: check the disk, and that the data "
                            "directory can be written to, then start the node again");
    access_record_init(&refusal.access, base_allocator_system());
    shard_access_file_read(config, &refusal.access);
    good = good && run(&refusal);
    access_record_fini(&refusal.access);
    if (rebuild != NULL && refusal.ended)
        good = refusal.ended = shard_rebuild_empty_directory(rebuild);
    shard_rebuild_free(rebuild);
    wire_arena_free(refusal.arena);
    store_directory_close(directory);
    store_renewal_free(&renewal);
    if (refusal.ended)
        return SHARD_REFUSAL_ENDED;
    return good ? 0 : 1;
}

/* ---- Starting anew ---- */

/* Reads the command line with which the process was started. */
static char **arguments_read(void)
{
    static char bytes[REFUSAL_ARGUMENTS_SIZE], *arguments[REFUSAL_ARGUMENTS_MAX + 1];
    size_t size, count = 0;
    if (!base_whole_file_read("/proc/self/cmdline", bytes, sizeof(bytes) - 1, &size))
        size = 0;
    for (size_t at = 0; at < size && count < REFUSAL_ARGUMENTS_MAX; at += strlen(&bytes[at]) + 1)
        arguments[count++] = &bytes[at];
    return arguments;
}

void shard_refusal_begin(const struct shard_driver_config *config, const char *text)
{
    char quoted[2 * STORE_DAMAGE_TEXT_SIZE];
    bool noted = store_damage_note(config->dir, text);
    base_log(BASE_LOG_ERROR, "state_damaged",
             "node=%" PRIu64 " dir=\"%s\" noted=%d error=%s remedy=\"%s\"", config->node,
             config->dir, noted, base_log_quote(quoted, sizeof(quoted), text, strlen(text)),
             noted ? "do what the next line of this log says"
                   : "see that the data directory can be written to, and start the node again: it "
                     "then notes the damage, and says how to repair it");
    base_log_flush();
    /* Without the note, a new start would open the damaged state again. */
    if (noted)
        execv("/proc/self/exe", arguments_read());
    _exit(STORE_ROCKS_FAILED_EXIT);
}
