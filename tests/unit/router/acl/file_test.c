#include "router/acl/file.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

/* Expects "name=text;" for each user, or the error. */
static void expect(const char *text, const char *expected)
{
    struct counting counting;
    struct base_builder out = base_builder_empty(counting_init(&counting));
    struct acl_file file;
    bool fits = acl_file_read(base_bytes_text(text), &file, &out);
    for (size_t i = 0; fits && i < file.names.count; i++) {
        base_builder_append(&out, file.names.items[i].word);
        base_builder_text(&out, "=");
        base_builder_append(&out, file.texts.items[i].word);
        base_builder_text(&out, ";");
    }
    *base_builder_grow(&out, 1) = '\0';
    cr_assert_str_eq((const char *)out.data, expected);
    acl_file_clear(out.allocator, &file);
    base_builder_fini(&out);
    counting_fini(&counting);
}

Test(acl_file, each_line_is_a_user)
{
    expect("", "");
    expect("# remark\r\n\r\nuser b on nopass ~* +get (+set ~a)\r\n  user a",
           "b=on nopass ~* resetchannels -@all +get (~a resetchannels -@all +set);"
           "a=off resetchannels -@all;");
}

Test(acl_file, an_error_names_its_line_and_no_password)
{
    expect("user a\n\nuser a", "line 3: An earlier line has the same user");
    expect("users a", "line 1: A line has the word 'user', a name, and rules");
    expect("user", "line 1: A line has the word 'user', a name, and rules");
    expect("user a (+get >secret)",
           "line 1: Error in ACL SETUSER modifier '(+get >...': Syntax error");
}

/* The first two lines are from ACL LIST of Valkey 9.1 and Redis 8.8, without their passwords. */
Test(acl_file, rules_of_newer_servers_are_taken)
{
    expect("user u on sanitize-payload ~a* resetchannels &c alldbs -@all +@read -vemb "
           "(~z resetchannels alldbs -@all +get)",
           "u=on sanitize-payload ~a* resetchannels &c -@all +@read -vemb "
           "(~z resetchannels -@all +get);");
    expect("user u db=0,1 +@all (resetdbs)",
           "u=off resetchannels db=0,1 +@all (resetchannels resetdbs -@all);");
    expect("user u on ~* &* +@all -@array -client|no-touch", "u=on ~* &* +@all -client|no-touch;");
    expect("user u +@json +JSON.GET (+@search +ft.search)",
           "u=off resetchannels -@all +json.get (resetchannels -@all +ft.search);");
}

/* To pass over one of these rules would leave the user more rights than the file gives. */
Test(acl_file, slips_are_refused)
{
#define ERROR(rule) "line 1: Error in ACL SETUSER modifier '" rule "': "
    expect("user u +@all -flushal", ERROR("-flushal") "Unknown command or category name in ACL");
    expect("user u +@all -@danger", ERROR("-@danger") "Unknown command or category name in ACL");
    expect("user u +@all -flushall.",
           ERROR("-flushall.") "Unknown command or category name in ACL");
}
