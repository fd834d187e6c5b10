#include "admin/client/recovery/round.h"

#include <criterion/criterion.h>

static struct admin_recover_round asked;

static void set_up(void)
{
    asked =
        (struct admin_recover_round){.allocator = base_allocator_system(), .first_id = UINT64_MAX};
    admin_recover_round_add(&asked, 1 /* node */, 0 /* group */);
    admin_recover_round_add(&asked, 2 /* node */, 0 /* group */);
}

static void tear_down(void)
{
    admin_recover_round_fini(&asked);
}

TestSuite(round, .init = set_up, .fini = tear_down);

Test(round, a_question_is_repeated_sooner_after_an_answer)
{
    struct admin_recover_question *question = &asked.questions[0];
    cr_assert(admin_recover_question_take(question, 0));
    cr_assert_not(admin_recover_question_take(question, ADMIN_RECOVER_RESEND_MS - 1));
    cr_assert(admin_recover_question_take(question, ADMIN_RECOVER_RESEND_MS));
    admin_recover_question_defer(question, "busy");
    cr_assert_not(admin_recover_question_take(question, ADMIN_RECOVER_RESEND_MS + 1));
    cr_assert(
        admin_recover_question_take(question, ADMIN_RECOVER_RESEND_MS + ADMIN_RECOVER_POLL_MS));
    question->is_done = true;
    cr_assert_not(admin_recover_question_take(question, 1000000));
}

Test(round, an_answer_counts_once_and_only_in_its_round)
{
    uint64_t first = asked.questions[0].id, second = asked.questions[1].id;
    cr_assert_eq(admin_recover_round_find(&asked, second)->node, 2);
    admin_recover_round_find(&asked, first)->is_done = true;
    cr_assert_null(admin_recover_round_find(&asked, first));
    cr_assert_eq(admin_recover_round_first(&asked)->node, 2);
    admin_recover_round_clear(&asked);
    cr_assert_null(admin_recover_round_first(&asked));
    admin_recover_round_add(&asked, 1 /* node */, 0 /* group */);
    admin_recover_round_add(&asked, 2 /* node */, 0 /* group */);
    cr_assert_null(admin_recover_round_find(&asked, first));
    cr_assert_null(admin_recover_round_find(&asked, second));
}
