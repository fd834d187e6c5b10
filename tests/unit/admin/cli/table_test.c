#include "admin/cli/report.h"
#include "admin/cli/table.h"

#include <criterion/criterion.h>

static const char *printed(struct admin_table *table)
{
    static char text[1024];
    text[0] = '\0';
    FILE *out = fmemopen(text, sizeof(text), "w");
    admin_table_print(table, out);
    cr_assert_eq(fclose(out), 0);
    return text;
}

/* A remark and an optional column without values take no room, and no line ends in a blank. */
Test(table, columns_are_as_wide_as_their_cells)
{
    struct admin_table table = admin_table(">id\t?host\t?zone\tstate\t");
    admin_table_row(&table, "%u\t\teast\tup\t", 1);
    admin_table_row(&table, "%u\t\t\tdraining", 1234);
    admin_table_add(&table, "\ta note\twith a tab");
    admin_table_row(&table, "-\tis new, and has no number yet");
    cr_assert_str_eq(printed(&table), "  id  zone  state\n"
                                      "   1  east  up\n"
                                      "1234  -     draining  a note\twith a tab\n"
                                      "   -  is new, and has no number yet\n");
}

Test(table, a_table_without_rows_prints_nothing)
{
    struct admin_table table = admin_table("name");
    cr_assert_str_empty(printed(&table));
}
