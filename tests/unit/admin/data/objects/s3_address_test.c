/* These tests only make strings, and send nothing. */
#include "admin/data/objects/s3_address.h"

#include <criterion/criterion.h>

static struct admin_s3_profile profile = {.region = "eu-west-1"};

static void expect_url(const char *location, const struct admin_objects_query *query,
                       const char *expected)
{
    struct admin_s3_address address;
    struct base_builder url = base_builder_empty(base_allocator_system());
    cr_assert_null(admin_s3_address_read(location, &address));
    if (query != NULL)
        admin_s3_list_url(&profile, &address, query, "", &url);
    else
        admin_s3_object_url(&profile, &address, "a/b", &url);
    cr_assert_str_eq((char *)url.data, expected);
    base_builder_fini(&url);
}

/* The bucket is in Amazon's host name, unless no certificate would match that. */
Test(s3_address, amazon_has_the_bucket_in_the_host)
{
    expect_url("s3://bucket", NULL, "https://bucket.s3.eu-west-1.amazonaws.com/a/b");
    expect_url("s3://bucket/x y/=+//", NULL,
               "https://bucket.s3.eu-west-1.amazonaws.com/x%20y/%3D%2B/a/b");
    expect_url("s3://my.bucket/", NULL, "https://s3.eu-west-1.amazonaws.com/my.bucket/a/b");
    expect_url(
        "s3://bucket/p", &(struct admin_objects_query){"a/", "a/b", true, 0},
        "https://bucket.s3.eu-west-1.amazonaws.com/?delimiter=%2F&encoding-type=url&list-type=2"
        "&max-keys=1000&prefix=p%2Fa%2F&start-after=p%2Fa%2Fa~");
    profile = (struct admin_s3_profile){.region = "cn-north-1"};
    expect_url("s3://bucket", NULL, "https://bucket.s3.cn-north-1.amazonaws.com.cn/a/b");
}

/* Another store has it in the path, unless the profile says otherwise. */
Test(s3_address, other_stores_have_it_in_the_path)
{
    profile = (struct admin_s3_profile){.endpoint = "http://store.test:9000"};
    expect_url("s3://bucket/p", NULL, "http://store.test:9000/bucket/p/a/b");
    profile.style = ADMIN_S3_STYLE_VIRTUAL;
    expect_url("s3://bucket/p", NULL, "http://bucket.store.test:9000/p/a/b");
}

/* No location changes the host, leaves its bucket, or makes a key that is too long. */
Test(s3_address, bad_locations_are_refused)
{
    static const char *const bad[] = {"s3://",
                                      "s3:///p",
                                      "s3://ab",
                                      "s3://a:b@bucket",
                                      "s3://host:9000/bucket",
                                      "s3://bucket?x",
                                      "s3://bucket//p",
                                      "s3://bucket/..",
                                      "s3://bucket/a/./b",
                                      "s3://bucket/a\n",
                                      "gs://bucket"};
    struct admin_s3_address address;
    char location[1024] = "s3://abc/";
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        cr_assert_not_null(admin_s3_address_read(bad[i], &address), "%s", bad[i]);
    memset(location + 9, 'p', 766);
    cr_assert_null(admin_s3_address_read(location, &address));
    cr_assert_leq(strlen(address.prefix) + ADMIN_OBJECT_NAME_SIZE - 1, ADMIN_S3_KEY_MAX);
    location[9 + 766] = 'p';
    cr_assert_not_null(admin_s3_address_read(location, &address));
}
