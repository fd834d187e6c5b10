#include "admin/change/rebalance/explain.h"

#include <jansson.h>

#include "admin/change/rebalance/moves.h"
#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/figures_show.h"
#include "admin/client/map.h"
#include "admin/client/pacing.h"
#include "admin/change/rebalance/move_list.h"
#include "admin/client/view.h"
#include "ring/token.h"

enum { KEY_SIZE_MAX = 4096 };

struct explanation {
    struct base_bytes key;
    const struct admin_move *move; /* State of the key's vnode. */
    uint32_t owner, target;        /* Group ids, as the map has them. */
    uint32_t others;               /* Number of other vnodes that the owner should give away. */
};

/* The result borrows from the key, the status and the moves. */
static struct explanation explain(const struct admin_status *status,
                                  const struct admin_moves *moves, struct base_bytes key)
{
    const struct cluster_map *map = status->map;
    uint32_t vnode = ring_vnode(ring_token(key, map->vnode_bits), map->vnode_bits);
    struct explanation explanation = {
        .key = key,
        .move = &moves->items[vnode],
        .owner = map->owners[vnode],
        .target = map->targets[vnode],
    };
    for (uint32_t v = 0; v < moves->count; v++)
        explanation.others += v != vnode && map->owners[v] == explanation.owner &&
                              map->targets[v] != explanation.owner;
    return explanation;
}

static void move_print(const struct explanation *explanation, const struct admin_reasons *reasons,
                       FILE *out)
{
    const struct admin_move *move = explanation->move;
    fprintf(out, "move    from shard %u to %u: it %s", move->from, move->to,
            admin_move_step_text(move));
    if (reasons->count == 0 && move->step == ADMIN_MOVE_WAITS)
        fprintf(out, "; shard %u gives %s other vnodes away", explanation->owner,
                admin_count(explanation->others).text);
    else if (reasons->count == 0 && move->since_ms != 0)
        fprintf(out, "; %s keys, %s sent", admin_count(move->sent_rows).text,
                admin_bytes(move->sent_bytes).text);
    fprintf(out, "\n");
    for (size_t i = 0; i < reasons->count; i++)
        fprintf(out, "%s%s\n", i == 0 ? "because " : "        ", reasons->items[i].text);
}

static void pacing_print(const struct admin_status *status, uint32_t group, FILE *out)
{
    json_t *list = admin_pacing_json_of_group(status, group);
    for (size_t i = 0; i < json_array_size(list); i++)
        fprintf(out, "pacing  %s\n", admin_json_get_text(json_array_get(list, i), "text"));
    json_decref(list);
}

static void explanation_print(const struct explanation *explanation,
                              const struct admin_status *status, const struct admin_moves *moves,
                              FILE *out)
{
    static struct admin_reasons reasons;
    fprintf(out, "key     %s\nvnode   %u\nowner   shard %u",
            admin_quoted(explanation->key, 512).text, explanation->move->vnode, explanation->owner);
    const struct admin_shard owner = admin_status_shard(status, explanation->owner);
    if (owner.leader_address == NULL)
        fprintf(out, ", which has no leader\n");
    else
        fprintf(out, ", led by node %u at %s\n", owner.leader_node, owner.leader_address);
    fprintf(out, "target  shard %u\n", explanation->target);
    admin_moves_explain_one(status, moves, explanation->move, &reasons);
    if (explanation->move->step == ADMIN_MOVE_NONE)
        fprintf(out, "move    none: the key is where it should be\n");
    else
        move_print(explanation, &reasons, out);
    const struct cluster_decision *decision =
        admin_map_decision(status->map, explanation->move->vnode);
    if (decision != NULL)
        fprintf(out, "reason  %s\n", admin_decision_text(decision).text);
    pacing_print(status, explanation->owner, out);
}

static void figure_print(const struct admin_figures *figures, uint32_t vnode)
{
    const struct admin_figure *figure = &figures->vnodes[vnode];
    const struct ring_usage *usage = &figure->usage;
    if (figure->knows_bytes)
        printf("size    the vnode has %s in %s\n", admin_bytes(usage->bytes).text,
               admin_counted(usage->keys, "key").text);
    if (figure->knows_load)
        printf("load    %s/s, from %s reads/s (%s/s) and %s writes/s (%s/s)\n",
               admin_figure_rate(ring_usage_load(usage)).text,
               admin_figure_rate(usage->traffic.reads).text,
               admin_bytes(usage->traffic.read_bytes / 60).text,
               admin_figure_rate(usage->traffic.writes).text,
               admin_bytes(usage->traffic.written_bytes / 60).text);
    if (!figure->knows_bytes || !figure->knows_load)
        printf("%s    not known: %s\n", figure->knows_bytes ? "load" : "size",
               figures->missing.text);
}

/* Returns 0, or 1 after it has printed what is wrong. */
static int explanation_print_json(const struct explanation *explanation,
                                  const struct admin_status *status,
                                  const struct admin_moves *moves,
                                  const struct admin_figures *figures)
{
    static struct admin_reasons reasons;
    uint32_t vnode = explanation->move->vnode;
    const struct cluster_decision *decision = admin_map_decision(status->map, vnode);
    json_t *key = json_stringn((const char *)explanation->key.data, explanation->key.size);
    if (key == NULL)
        return admin_fail("the key is not UTF-8 and cannot stand in JSON");
    admin_moves_explain_one(status, moves, explanation->move, &reasons);
    admin_json_print(ADMIN_JSON("key", key, "vnode", vnode, "owner", explanation->owner, "target",
                                explanation->target, "move",
                                explanation->move->step == ADMIN_MOVE_NONE
                                    ? json_null()
                                    : admin_move_json(explanation->move),
                                "because", admin_reasons_json(&reasons), "decision",
                                decision != NULL ? admin_decision_json(decision) : json_null(),
                                "usage", admin_figure_json(&figures->vnodes[vnode]), "pacing",
                                admin_pacing_json_of_group(status, explanation->owner)));
    return 0;
}

int admin_explain_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin explain KEY [--nodes ADDRESSES | --dir DIR] [--json]",
        "Shows which shard has a key, which one should have it, whether it moves there and what "
        "it\n"
        "waits for. It also gives the reason for the last move of the key's vnode, and that "
        "vnode's\n"
        "size and load. `torc-admin key` shows the value's size, version and "
        "expiry.\n" ADMIN_EXIT_HELP "\nFields of --json:\n"
        "  key, vnode     the key, and the part of the ring that it is in\n"
        "  owner, target  the shard that has it by the cluster map, and the one that should\n"
        "  move           null: it is where it should be; else as `torc-admin move list --json`\n"
        "  because[]      why the move is blocked; empty if it runs, or waits for its turn\n"
        "  pacing[]       the owner's nodes that slow clients down, as in `torc-admin status`\n"
        "  usage          of the whole vnode:\n" ADMIN_FIGURE_FIELDS_HELP
        "  decision       the last one to move the vnode; null: the map keeps none for "
        "it\n" ADMIN_DECISION_FIELDS_HELP,
        "  torc-admin explain bash\n"
        "  torc-admin explain user:1000 --json\n",
        1, 1};
    static struct admin_view view;
    struct admin_moves moves;
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, NULL, argc, argv, &line);
    if (code >= 0)
        return code;
    struct base_bytes key = base_bytes_text(argv[1]);
    if (key.size == 0 || key.size > KEY_SIZE_MAX)
        return admin_refuse("the key has %zu bytes; it must have 1 to %d", key.size, KEY_SIZE_MAX);
    code = admin_view_open_to_read(&view, &line.where);
    if (code != 0)
        return code;
    admin_moves_read(&view.status, &moves);
    struct explanation explanation = explain(&view.status, &moves, key);
    struct admin_figures figures;
    admin_figures_ask(&view.status, view.status.map, &figures);
    if (line.json) {
        code = explanation_print_json(&explanation, &view.status, &moves, &figures);
    } else {
        explanation_print(&explanation, &view.status, &moves, stdout);
        figure_print(&figures, explanation.move->vnode);
    }
    admin_figures_free(&figures);
    admin_moves_free(&moves);
    admin_view_close(&view);
    return code;
}
