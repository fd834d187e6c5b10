#include "admin/devcluster/data/tsv.h"

#include <criterion/criterion.h>
#include <string.h>

/* dataset_test.c has whole files. */

/* A row ends at the first line end outside of quotes. Only fields behind the value's first one count
 * as empty columns. */
Test(tsv, a_row_tells_its_extent)
{
    uint8_t text[] = "\"a\"\"\"\t\"1\n2\"\tx\t\"\"\t\nb\t";
    const uint8_t *end = text + sizeof(text) - 1;
    struct admin_tsv_row row;
    cr_assert_null(admin_tsv_read(text, end, false, &row));
    cr_assert(base_bytes_equal(row.key, base_bytes_text("a\"")));
    cr_assert(base_bytes_equal(row.value, base_bytes_text("1\n2\tx\t\t")));
    cr_assert(row.is_quoted && row.has_columns && row.line_count == 2 && row.empty_columns == 2);
    cr_assert_null(admin_tsv_read(row.next, end, false, &row));
    cr_assert(base_bytes_equal(row.key, base_bytes_text("b")) && row.value.size == 0);
    cr_assert(!row.is_quoted && !row.has_columns && row.empty_columns == 0 && row.next == end);
}
