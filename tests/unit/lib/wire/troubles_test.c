#include "lib/wire/troubles.h"

#include <criterion/criterion.h>

Test(wire_troubles, a_sentence_carries_its_code)
{
    for (enum wire_trouble code = 0; code < WIRE_TROUBLE_COUNT; code++) {
        char said[256] = "";
        cr_assert_eq(wire_trouble_append(said, sizeof(said), code, 0).code, code);
        cr_assert_eq(wire_sentence_of(code).code, code);
        cr_assert_str_eq(wire_sentence_of(code).text, wire_trouble_text(code));
    }
}

Test(wire_troubles, advice_follows_the_senders_words_and_is_cut_to_fit)
{
    char said[48] = "no node has room";
    const struct wire_reason reason =
        wire_trouble_append(said, sizeof(said), WIRE_TROUBLE_NO_SUCCESSOR, 12);
    cr_assert_str_eq(said, "no node has room. `torc-admin replace 12 --with");
    cr_assert_eq(reason.detail_size, sizeof("no node has room") - 1);
    cr_assert_eq(reason.subject, 12);
}

/* The tool must keep what a node has added to such a text, and the whole text of a later version. */
Test(wire_troubles, only_known_rows_with_commands_are_worded_anew)
{
    cr_assert(wire_trouble_has_command(WIRE_TROUBLE_AWAITS_UPGRADE));
    cr_assert_not(wire_trouble_has_command(WIRE_TROUBLE_STATE_DAMAGED));
    cr_assert_not(wire_trouble_has_command(WIRE_TROUBLE_COUNT));
}
