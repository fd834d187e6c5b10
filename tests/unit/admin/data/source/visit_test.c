#include "admin/data/source/visit.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

/* The link's own limit is 20 s. */
Test(visit, a_server_that_hangs_is_given_up, .timeout = 15)
{
    struct admin_source_visit visit;
    struct mock *mock = mock_start();
    mock_on(mock, "INFO", MOCK_WHOLE, "$100\r\n");
    cr_assert_not(admin_source_visit_begin(mock_source(mock), NULL, 50, &visit));
}
