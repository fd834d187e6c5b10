#include "admin/data/objects/s3_verdict.h"

#include <criterion/criterion.h>

/* A refusal removes the doubt about its own request, but not about one that libcurl has sent before it. */
Test(s3_verdict, only_a_refusal_removes_doubt)
{
    static const struct {
        long status;
        uint32_t send_count;
        bool leaves_doubt;
    } cases[] = {{0, 0, false},  {0, 1, true},   {403, 1, false}, {412, 1, false},
                 {412, 2, true}, {500, 1, true}, {501, 1, false}, {503, 1, true}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct admin_s3_result result = {.ending = cases[i].status != 0 ? ADMIN_S3_ANSWERED
                                                                              : ADMIN_S3_BROKEN,
                                               .status = cases[i].status,
                                               .send_count = cases[i].send_count};
        cr_assert_eq(admin_s3_leaves_doubt(&result), cases[i].leaves_doubt, "case %zu", i);
    }
}

/* A server's text is left out even if it has only a piece of a credential. */
Test(s3_verdict, credentials_are_not_quoted)
{
    static const struct admin_s3_credentials credentials = {"ID1", "0123456789abcdef",
                                                            "token/+/ghijklmnop"};
    static const struct admin_s3_error errors[] = {
        {"ID1", "no ID1", ""}, {"", "...456789ab...", ""}, {"", "token%2F%2B%2Fghijklmnop", ""}};
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        struct admin_text reason =
            admin_s3_explain(&(struct admin_s3_result){.status = 403}, &errors[i], &credentials);
        cr_assert_str_eq(reason.text, "HTTP 403");
    }
}

/* A file of credentials has no quoting, so quotes become part of the key. */
Test(s3_verdict, a_refusal_points_at_quotes)
{
    static const struct admin_s3_credentials all[] = {{"id", "secret", ""},
                                                      {"\"id\"", "secret", ""},
                                                      {"id", "'secret'", ""},
                                                      {"id", "s", "\"t\""}};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        struct admin_text reason = admin_s3_explain(&(struct admin_s3_result){.status = 403},
                                                    &(struct admin_s3_error){.code = ""}, &all[i]);
        cr_assert_eq(strstr(reason.text, "quotes") != NULL, i > 0, "%s", reason.text);
    }
}
