#include "router/courier/seed_answers.h"

#include <string.h>

void router_seed_answers_init(struct router_seed_answers *answers, size_t seed_count)
{
    *answers = (struct router_seed_answers){
        .seed_count = seed_count < ROUTER_SEED_ANSWERS_MAX ? seed_count : ROUTER_SEED_ANSWERS_MAX,
        .end_us = BASE_NEVER,
    };
}

void router_seed_answers_add(struct router_seed_answers *answers, uint32_t node,
                             const struct wire_id *storage)
{
    for (size_t i = 0; i < answers->seen_count; i++) {
        if (answers->seen[i].node == node &&
            memcmp(&answers->seen[i].storage, storage, sizeof(*storage)) == 0)
            return;
    }
    if (answers->seen_count == ROUTER_SEED_ANSWERS_MAX)
        return;
    answers->seen[answers->seen_count].node = node;
    answers->seen[answers->seen_count++].storage = *storage;
}

void router_seed_answers_map_arrived(struct router_seed_answers *answers, uint64_t now_us)
{
    if (answers->end_us == BASE_NEVER)
        answers->end_us = now_us + ROUTER_SEED_ANSWERS_WAIT_US;
}

bool router_seed_answers_suffice(const struct router_seed_answers *answers, uint64_t now_us)
{
    return answers->seen_count >= answers->seed_count || now_us >= answers->end_us;
}
