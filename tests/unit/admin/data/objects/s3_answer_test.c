#include "admin/data/objects/s3_answer.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define PAGE(inside) "<ListBucketResult>" inside "</ListBucketResult>"
#define OBJECT(key)  "<Contents><Key>" key "</Key><Size>7</Size></Contents>"
#define LAST         "<IsTruncated>false</IsTruncated>"
#define ESCAPED      "<EncodingType>url</EncodingType>"

static struct admin_s3_page page;

/* A store may ignore the wish for escaped keys. Only the answer says whether they are. */
Test(s3_answer, keys_are_unescaped_only_if_the_page_says_so)
{
    cr_assert(admin_s3_page_read(base_bytes_text(PAGE(OBJECT("a+%2B&amp;") LAST ESCAPED)), &page));
    cr_assert_str_eq(page.entries[0].key, "a +&");
    cr_assert(admin_s3_page_read(base_bytes_text(PAGE(OBJECT("a+%2B&amp;") LAST)), &page));
    cr_assert_str_eq(page.entries[0].key, "a+%2B&");
    cr_assert(page.count == 1 && page.entries[0].size == 7 && page.token[0] == '\0');
    admin_s3_page_fini(&page);
}

/* A page that may lack objects is refused whole. */
Test(s3_answer, doubtful_pages_are_refused)
{
    static const char *const bad[] = {
        "",
        "<Error>" LAST "</Error>",
        "<ListBucketResult>" OBJECT("a") LAST,
        PAGE(OBJECT("a")),
        PAGE(OBJECT("a") "<IsTruncated>true</IsTruncated>"),
        PAGE("<Contents><Key>a</Key><Size>-1</Size></Contents>" LAST),
        PAGE(OBJECT("") LAST),
        PAGE(OBJECT("a%4") LAST ESCAPED),
        "<!DOCTYPE a [<!ENTITY e 'x'>]>" PAGE(OBJECT("&e;") LAST),
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        cr_assert(!admin_s3_page_read(base_bytes_text(bad[i]), &page) && page.count == 0, "%s",
                  bad[i]);
}

/* Depth, texts and entries have limits. */
Test(s3_answer, large_documents_are_refused)
{
    static const char *const parts[][2] = {{"<a>", "</a>"}, {"text", ""}, {OBJECT("a"), ""}};
    for (size_t i = 0; i < 3; i++) {
        struct base_builder xml = base_builder_empty(base_allocator_system());
        base_builder_text(&xml, "<ListBucketResult>");
        for (int j = 0; j < 40000; j++)
            base_builder_text(&xml, parts[i][j / 20000]);
        base_builder_text(&xml, LAST "</ListBucketResult>");
        cr_assert_not(admin_s3_page_read(base_builder_bytes(&xml), &page));
        base_builder_fini(&xml);
    }
}

Test(s3_answer, long_tokens_of_sts_are_read_whole)
{
    static char xml[2 * ADMIN_S3_TEXT_SIZE];
    static struct admin_s3_grant grant;
    snprintf(xml, sizeof(xml),
             "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
             "<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>"
             "<SessionToken>%0*d</SessionToken>"
             "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
             (int)sizeof(grant.credentials.token) - 1, 1);
    cr_assert_null(admin_s3_grant_read_xml(base_bytes_text(xml), &grant));
    cr_assert_eq(strlen(grant.credentials.token), sizeof(grant.credentials.token) - 1);
}
