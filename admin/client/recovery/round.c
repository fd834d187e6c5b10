#include "admin/client/recovery/round.h"

#include <stdio.h>

void admin_recover_round_fini(struct admin_recover_round *round)
{
    base_array_free(round->allocator, round->questions, &round->capacity,
                    sizeof(*round->questions));
}

void admin_recover_round_clear(struct admin_recover_round *round)
{
    round->first_id += round->count;
    round->count = 0;
}

void admin_recover_round_add(struct admin_recover_round *round, uint32_t node, uint32_t group)
{
    round->questions = base_array_reserve(round->allocator, round->questions, &round->capacity,
                                          round->count + 1, sizeof(*round->questions));
    round->questions[round->count] = (struct admin_recover_question){
        .id = round->first_id + round->count, .node = node, .group = group};
    round->count++;
}

bool admin_recover_question_take(struct admin_recover_question *question, uint64_t now_ms)
{
    uint64_t pause_ms = question->silences > 0 ? ADMIN_RECOVER_RESEND_MS : ADMIN_RECOVER_POLL_MS;
    if (question->is_done || (question->is_sent && now_ms < question->sent_ms + pause_ms))
        return false;
    question->is_sent = true;
    question->sent_ms = now_ms;
    question->silences++;
    return true;
}

void admin_recover_question_defer(struct admin_recover_question *question, const char *obstacle)
{
    question->silences = 0;
    (void)snprintf(question->obstacle, sizeof(question->obstacle), "%s", obstacle);
}

struct admin_recover_question *admin_recover_round_find(struct admin_recover_round *round,
                                                        uint64_t id)
{
    uint64_t at = id - round->first_id;
    return at < round->count && !round->questions[at].is_done ? &round->questions[at] : NULL;
}

struct admin_recover_question *admin_recover_round_first(struct admin_recover_round *round)
{
    for (size_t i = 0; i < round->count; i++) {
        if (!round->questions[i].is_done)
            return &round->questions[i];
    }
    return NULL;
}
