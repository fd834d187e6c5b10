/* The planted bugs of the recorder that need code of their own. lib/base/mutant.h says what each does. */
#include "admin/services/record/changes_int.h"
#include "admin/services/record/gaps.h"
#include "admin/services/record/names.h"
#include "ring/token.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

WRAP(recorder_gaps_begin);
void wrapped_recorder_gaps_begin(struct recorder_gaps *gaps, struct cut_snapshot *snapshot,
                                 const struct admin_history_state *before, uint64_t next_group,
                                 const struct cluster_map *map)
{
    TORC_ONLY_IF(HISTORY_NO_GAP_AFTER_RECOVER, before->head.recovery != map->recovery.ended);
    real_recorder_gaps_begin(gaps, snapshot, before, next_group, map);
}

static uint32_t journal_shard; /* The shard whose journal is being read. 0: none. */

WRAP(recorder_journals_take);
enum admin_step wrapped_recorder_journals_take(struct recorder_changes *changes,
                                               struct recorder_lane *lane, struct base_bytes key,
                                               struct base_bytes value)
{
    journal_shard = base_get_be32(key.data + 1);
    enum admin_step step = real_recorder_journals_take(changes, lane, key, value);
    journal_shard = 0;
    return step;
}

WRAP(recorder_names_add);
void wrapped_recorder_names_add(struct recorder_names *names, struct base_bytes name,
                                uint64_t token, const struct shard_sum *replaced)
{
    const struct cut_snapshot *snapshot = names->snapshot;
    if (TORC_MUTANT(HISTORY_OWNERS_JOURNAL_ONLY) && journal_shard != 0 &&
        snapshot->shards[snapshot->vnodes[ring_vnode(token, snapshot->vnode_bits)].shard_at].id !=
            journal_shard)
        return;
    real_recorder_names_add(names, name, token, replaced);
}
