#include "admin/data/objects/s3_address.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/slice.h"

#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define ALPHANUMERIC     LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* HTTP clients and proxies rewrite a path with these parts. */
static bool is_special_part(const char *part, size_t size)
{
    return size <= 2 && strspn(part, ".") >= size;
}

const char *admin_s3_address_read(const char *location, struct admin_s3_address *ret_address)
{
    if (!base_starts_with(location, "s3://"))
        return "a location must be a directory or s3://BUCKET/PREFIX. AWS_ENDPOINT_URL names a "
               "store other than Amazon's";
    const char *bucket = location + strlen("s3://");
    size_t bucket_size = strcspn(bucket, "/");
    if (bucket_size < 3 || bucket_size >= sizeof(ret_address->bucket) ||
        strspn(bucket, ALPHANUMERIC ".-_") != bucket_size)
        return "the BUCKET of s3://BUCKET/PREFIX must have 3 to 63 letters, digits, dots or "
               "hyphens. The host belongs in AWS_ENDPOINT_URL, and credentials in "
               "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
    const char *prefix = bucket + bucket_size + (bucket[bucket_size] == '/');
    size_t size = strlen(prefix);
    while (size > 0 && prefix[size - 1] == '/')
        size--;
    if (size + 2 > sizeof(ret_address->prefix))
        return "the PREFIX of s3://BUCKET/PREFIX may have at most 766 bytes";
    for (size_t at = 0; at < size; at++) {
        bool begins_part = at == 0 || prefix[at - 1] == '/';
        if ((unsigned char)prefix[at] < ' ' ||
            (begins_part && is_special_part(prefix + at, strcspn(prefix + at, "/"))))
            return "the PREFIX of s3://BUCKET/PREFIX must have no control character, and no part "
                   "that is empty, \".\" or \"..\"";
    }
    memset(ret_address, 0, sizeof(*ret_address));
    memcpy(ret_address->bucket, bucket, bucket_size);
    memcpy(ret_address->prefix, prefix, size);
    if (size > 0)
        ret_address->prefix[size] = '/';
    return NULL;
}

void admin_s3_escape(struct base_builder *url, struct base_bytes text)
{
    /* With a size of 0, libcurl would look for a zero byte. */
    char *escaped =
        curl_easy_escape(NULL, text.size > 0 ? (const char *)text.data : "", (int)text.size);
    TORC_ASSERT(escaped != NULL);
    base_builder_text(url, escaped);
    explicit_bzero(escaped, strlen(escaped));
    curl_free(escaped);
}

/* Keeps the slashes. */
static void path_add(struct base_builder *url, const char *path)
{
    for (const char *slash; (slash = strchr(path, '/')) != NULL; path = slash + 1) {
        admin_s3_escape(url, base_bytes_of(path, (size_t)(slash - path)));
        base_builder_text(url, "/");
    }
    admin_s3_escape(url, base_bytes_text(path));
}

/* Amazon prefers the bucket in the host name, but its certificates match no bucket with a dot. Other stores
 * seldom have a host name for each bucket. */
static bool is_in_host(const struct admin_s3_profile *profile, const char *bucket)
{
    if (profile->style != ADMIN_S3_STYLE_AUTO)
        return profile->style == ADMIN_S3_STYLE_VIRTUAL;
    return profile->endpoint[0] == '\0' && bucket[strspn(bucket, LOWER_AND_DIGITS "-")] == '\0';
}

/* Writes the URL of the bucket, without a final slash. */
static void begin_url(const struct admin_s3_profile *profile, const char *bucket,
                      struct base_builder *url)
{
    const struct admin_text amazon = admin_s3_amazon("s3", profile->region);
    const char *endpoint = profile->endpoint[0] != '\0' ? profile->endpoint : amazon.text;
    const char *host = strstr(endpoint, "://") + 3;
    url->size = 0;
    if (is_in_host(profile, bucket))
        base_builder_format(url, "%.*s%s.%s", (int)(host - endpoint), endpoint, bucket, host);
    else
        base_builder_format(url, "%s/%s", endpoint, bucket);
}

void admin_s3_object_url(const struct admin_s3_profile *profile,
                         const struct admin_s3_address *address, const char *name,
                         struct base_builder *url)
{
    begin_url(profile, address->bucket, url);
    base_builder_text(url, "/");
    path_add(url, address->prefix);
    path_add(url, name);
    *base_builder_grow(url, 1) = '\0';
}

struct range {
    char prefix[ADMIN_OBJECT_NAME_SIZE], after[ADMIN_OBJECT_NAME_SIZE + 1];
};

/*
 * Returns a range that has all names of the query, and a few more. SeaweedFS 4.18 leaves out names if a start comes
 * with a prefix that is no whole folder, or if the start is a folder's name without its slash. It also lists the wrong
 * folders if the start lies inside one.
 */
static struct range range_of(const struct admin_objects_query *query)
{
    struct range range = {0};
    snprintf(range.prefix, sizeof(range.prefix), "%s", query->prefix);
    if (strcmp(query->after, query->prefix) <= 0)
        return range;
    size_t folder_size = strlen(range.prefix), size = strlen(query->after);
    while (folder_size > 0 && range.prefix[folder_size - 1] != '/')
        range.prefix[--folder_size] = '\0';
    if (query->folders && strncmp(query->after, range.prefix, folder_size) == 0)
        size = folder_size + strcspn(query->after + folder_size, "/");
    memcpy(range.after, query->after, size);
    if (size > 0 && strchr(ALPHANUMERIC, range.after[size - 1]) != NULL) {
        char *last = &range.after[size - 1];
        last[0] = (char)(last[0] == '0' ? '.' : last[0] - 1); /* A slash comes just before the 0. */
        last[1] = '~';
    }
    return range;
}

void admin_s3_list_url(const struct admin_s3_profile *profile,
                       const struct admin_s3_address *address,
                       const struct admin_objects_query *query, const char *token,
                       struct base_builder *url)
{
    const struct range range = range_of(query);
    begin_url(profile, address->bucket, url);
    base_builder_text(url, is_in_host(profile, address->bucket) ? "/?" : "?");
    if (token[0] != '\0') {
        base_builder_text(url, "continuation-token=");
        admin_s3_escape(url, base_bytes_text(token));
        base_builder_text(url, "&");
    }
    /* A page of folders also has the objects beside them, so count_max says nothing about its size. One name more
     * makes up for the earlier start. */
    bool is_short = !query->folders && query->count_max > 0 && query->count_max < ADMIN_S3_PAGE_MAX;
    base_builder_format(url, "%sencoding-type=url&list-type=2&max-keys=%u&prefix=",
                        query->folders ? "delimiter=%2F&" : "",
                        is_short ? query->count_max + 1 : ADMIN_S3_PAGE_MAX);
    admin_s3_escape(url, base_bytes_text(address->prefix));
    admin_s3_escape(url, base_bytes_text(range.prefix));
    if (token[0] == '\0' && range.after[0] != '\0') {
        base_builder_text(url, "&start-after=");
        admin_s3_escape(url, base_bytes_text(address->prefix));
        admin_s3_escape(url, base_bytes_text(range.after));
    }
    *base_builder_grow(url, 1) = '\0';
}
