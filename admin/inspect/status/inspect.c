#include "admin/inspect/status/inspect.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/read.h"
#include "admin/client/status.h"
#include "admin/client/target.h"
#include "admin/client/view.h"
#include "lib/base/hlc.h"
#include "lib/base/type.h"
#include "ring/token.h"
#include "lib/wire/op.h"

/* Facts about a key. `problem` says why the value could not be read, or is NULL. */
struct key_facts {
    struct base_bytes key;
    uint64_t token;
    uint32_t vnode, group;
    uint64_t epoch;
    const struct cluster_map_group *replicas;
    uint32_t leader; /* Node id. 0: no known leader. */
    const char *problem;
    bool exists;
    enum base_type type;
    uint64_t size, version, expiry_ms;
};

/* Asks the leader for type, size, version and expiry. Returns NULL, or why that failed. */
static const char *value_ask(const struct admin_view *view, const char *address,
                             struct key_facts *facts)
{
    struct wire_op op = {.type = WIRE_OP_STAT, .key = facts->key};
    struct admin_reading reading = {
        .address = address, .group = facts->group, .ops = &op, .op_count = 1};
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    struct admin_caller *caller = admin_caller_new(&view->target.cluster);
    const char *problem = admin_read_ask(caller, &reading, &answer);
    if (problem == NULL && !wire_result_next(&answer, &cursor, &result))
        problem = "the leader refused the question";
    if (problem == NULL) {
        facts->exists = result.kind == WIRE_RESULT_STAT && result.bytes.size == sizeof(uint64_t);
        facts->version = result.version;
        uint64_t summary = facts->exists ? base_get_le64(result.bytes.data) : 0;
        facts->type = facts->exists ? base_summary_type(summary) : BASE_TYPE_NONE;
        facts->size = base_summary_size(summary);
        facts->expiry_ms = facts->exists ? result.number : 0;
    }
    admin_caller_free(caller);
    return problem;
}

static void facts_gather(const struct admin_view *view, struct key_facts *facts)
{
    facts->token = ring_token(facts->key, view->map.vnode_bits);
    facts->vnode = ring_vnode(facts->token, view->map.vnode_bits);
    facts->group = view->map.owners[facts->vnode];
    facts->epoch = view->map.epochs[facts->vnode];
    const struct admin_shard shard = admin_status_shard(&view->status, facts->group);
    facts->replicas = shard.group;
    facts->leader = shard.leader_node;
    facts->problem = shard.leader == NULL           ? "no replica leads the shard"
                     : shard.leader_address == NULL ? "the leader is not in the map"
                                                    : value_ask(view, shard.leader_address, facts);
}

static void facts_print(const struct key_facts *facts)
{
    printf("key      %s\ntoken    %016" PRIx64 "\nvnode    %u (epoch %" PRIu64 ")\nshard    %u\n",
           admin_quoted(facts->key, 512).text, facts->token, facts->vnode, facts->epoch,
           facts->group);
    if (facts->leader == 0)
        printf("leader   none\n");
    else
        printf("leader   node %u\n", facts->leader);
    printf("replicas");
    for (size_t i = 0; facts->replicas != NULL && i < facts->replicas->replica_count; i++)
        printf("%s node %u", i == 0 ? "" : ",", facts->replicas->replicas[i].node);
    printf("\n");
    if (facts->problem != NULL) {
        printf("value    not known: %s\n", facts->problem);
    } else if (!facts->exists) {
        printf("value    absent (version %" PRIu64 ")\n", facts->version);
    } else {
        printf("type     %s\nvalue    %s\nversion  %" PRIu64 "\n", base_type_name(facts->type),
               admin_bytes(facts->size).text, facts->version);
        uint64_t now_ms = base_hlc_to_ms(facts->version);
        if (facts->expiry_ms == 0)
            printf("expiry   none\n");
        else
            printf("expiry   Unix time %" PRIu64 " ms (%s after its last write)\n",
                   facts->expiry_ms,
                   admin_duration(facts->expiry_ms > now_ms ? facts->expiry_ms - now_ms : 0).text);
    }
}

/* Returns 0, or 1 after it has printed what is wrong. */
static int facts_print_json(const struct key_facts *facts)
{
    json_t *key = json_stringn((const char *)facts->key.data, facts->key.size);
    if (key == NULL)
        return admin_fail("the key is not UTF-8 and cannot stand in JSON");
    json_t *replicas = json_array();
    for (size_t i = 0; facts->replicas != NULL && i < facts->replicas->replica_count; i++)
        json_array_append_new(replicas, json_integer(facts->replicas->replicas[i].node));
    json_t *value = json_null();
    if (facts->problem == NULL)
        value =
            ADMIN_JSON("exists", json_boolean(facts->exists), "type", base_type_name(facts->type),
                       "size", facts->size, "version", facts->version, "expiry_ms",
                       admin_json_number(facts->expiry_ms != 0, facts->expiry_ms));
    json_t *json =
        ADMIN_JSON("key", key, "token", json_sprintf("%016" PRIx64, facts->token), "vnode",
                   facts->vnode, "epoch", facts->epoch, "group", facts->group, "leader",
                   admin_json_number(facts->leader != 0, facts->leader), "replicas", replicas,
                   "value", value, "problem", facts->problem == NULL ? "" : facts->problem);

    admin_json_write(json, JSON_INDENT(2), stdout);
    return 0;
}

int admin_key_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin key NAME [--nodes ADDRESSES | --dir DIR] [--json]",
        "Shows where a key lives (token, vnode, shard, leader, replicas) and its value's type,\n"
        "size, version and expiry, read from the leader.\n" ADMIN_EXIT_HELP "\nFields of --json:\n"
        "  key, token      the key, and its place on the ring\n"
        "  vnode, epoch    the part of the ring, and the version of its ownership\n"
        "  group, leader   the shard that has it, and the node that leads that (or null)\n"
        "  replicas[]      the nodes with replicas of the shard\n"
        "  value           exists, type (as the command TYPE has it), size in bytes, version,\n"
        "                  expiry_ms (Unix time, or null); null when it could not be read\n"
        "  problem         why it could not be read; \"\": it could\n",
        "  torc-admin key bash\n"
        "  torc-admin key user:1000 --json\n"
        "  torc-admin key --nodes tcp://10.0.0.1:7380 -- --odd-name\n",
        1, 1};
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, NULL /* json_help */, argc, argv, &line);
    if (code >= 0)
        return code;
    static struct admin_view view;
    struct key_facts facts = {.key = base_bytes_text(argv[1])};
    if (facts.key.size == 0 || facts.key.size > 4096)
        return admin_refuse("the key has %zu bytes; it must have 1 to 4096", facts.key.size);
    code = admin_view_open_to_read(&view, &line.where);
    if (code != 0)
        return code;
    facts_gather(&view, &facts);
    if (line.json)
        code = facts_print_json(&facts);
    else
        facts_print(&facts);
    admin_view_close(&view);
    return facts.problem == NULL ? code : 1;
}
