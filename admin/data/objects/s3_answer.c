#include "admin/data/objects/s3_answer.h"

#include <ctype.h>
#include <curl/curl.h>
#include <expat.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "admin/cli/text.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"

enum { PATH_SIZE = 256, ENTRIES_MAX = 10 * ADMIN_S3_PAGE_MAX };

/* ---- Elements ---- */

/* Takes an element that has ended, with a path like "/Error/Code". False: the document is bad. */
typedef bool (*element_taker)(void *context, const char *path, const char *text);

struct reader {
    XML_Parser parser;
    element_taker take;
    void *context;
    char path[PATH_SIZE], text[ADMIN_S3_TEXT_SIZE]; /* The size of the path limits the depth. */
    size_t text_size;
    bool is_bad; /* A stopped parser may still call a handler. */
};

static void parsing_stop(struct reader *reader)
{
    reader->is_bad = true;
    XML_StopParser(reader->parser, XML_FALSE);
}

static void on_start(void *context, const char *name, const char **)
{
    struct reader *reader = context;
    const char *colon = strrchr(name, ':');
    size_t size = strlen(reader->path), room = sizeof(reader->path) - size;
    if ((size_t)snprintf(reader->path + size, room, "/%s", colon != NULL ? colon + 1 : name) >=
        room)
        parsing_stop(reader);
    reader->text_size = 0;
}

static void on_text(void *context, const char *text, int size)
{
    struct reader *reader = context;
    if ((size_t)size >= sizeof(reader->text) - reader->text_size) {
        parsing_stop(reader);
        return;
    }
    memcpy(reader->text + reader->text_size, text, (size_t)size);
    reader->text_size += (size_t)size;
}

static void on_end(void *context, const char *)
{
    struct reader *reader = context;
    if (reader->is_bad)
        return;
    reader->text[reader->text_size] = '\0';
    if (!reader->take(reader->context, reader->path, reader->text))
        parsing_stop(reader);
    *strrchr(reader->path, '/') = '\0';
    reader->text_size = 0;
}

static void on_doctype(void *context, const char *, const char *, const char *, int)
{
    parsing_stop(context);
}

static bool elements_read(struct base_bytes xml, element_taker take, void *context)
{
    if (xml.size == 0 || xml.size > ADMIN_S3_XML_SIZE_MAX)
        return false;
    struct reader reader = {.parser = XML_ParserCreate(NULL), .take = take, .context = context};
    TORC_ASSERT(reader.parser != NULL);
    XML_SetUserData(reader.parser, &reader);
    XML_SetElementHandler(reader.parser, on_start, on_end);
    XML_SetCharacterDataHandler(reader.parser, on_text);
    XML_SetStartDoctypeDeclHandler(reader.parser, on_doctype);
    bool good =
        XML_Parse(reader.parser, (const char *)xml.data, (int)xml.size, XML_TRUE) == XML_STATUS_OK;
    XML_ParserFree(reader.parser);
    return good && !reader.is_bad;
}

/* ---- Errors ---- */

static bool take_of_error(void *context, const char *path, const char *text)
{
    static const char wrapper[] = "/ErrorResponse"; /* STS has it. */
    struct admin_s3_error *error = context;
    if (base_starts_with(path, wrapper))
        path += strlen(wrapper);
    if (strcmp(path, "/Error/Code") == 0)
        ADMIN_STORE(error->code, "%s", ADMIN_PRINTABLE(text));
    else if (strcmp(path, "/Error/Message") == 0)
        ADMIN_STORE(error->message, "%s", ADMIN_PRINTABLE(text));
    else if (strcmp(path, "/Error/Region") == 0)
        ADMIN_STORE(error->region, "%s", ADMIN_PRINTABLE(text));
    return true;
}

/* The code comes first, so it counts even if a later element is too long. */
void admin_s3_error_read(struct base_bytes xml, struct admin_s3_error *ret_error)
{
    memset(ret_error, 0, sizeof(*ret_error));
    (void)elements_read(xml, take_of_error, ret_error);
}

bool admin_s3_is_error(struct base_bytes body, struct admin_s3_error *ret_error)
{
    char front[128];
    /* A store sends blanks while it works, to keep the connection open. */
    while (body.size > 0 && isspace(body.data[0]))
        body = base_bytes_of(body.data + 1, body.size - 1);
    if (body.size == 0 || body.data[0] != '<')
        return false;
    size_t size = body.size < sizeof(front) ? body.size : sizeof(front) - 1;
    memcpy(front, body.data, size);
    front[size] = '\0';
    if (strstr(front, "<Error") == NULL && strcasestr(front, "html") == NULL)
        return false;
    admin_s3_error_read(body, ret_error);
    if (ret_error->message[0] == '\0')
        ADMIN_STORE(ret_error->message, "the body is an error");
    return true;
}

/* ---- Temporary credentials ---- */

enum { GRANT_EXPIRY = 3, GRANT_FIELD_COUNT };

static const char *const grant_fields[GRANT_FIELD_COUNT] = {"AccessKeyId", "SecretAccessKey",
                                                            "SessionToken", "Expiration"};

/* Reads RFC 3339, such as 2026-01-12T03:04:05.678+01:00. Drops the fraction. */
static bool time_read(const char *text, uint64_t *ret_ms)
{
    struct tm fields = {.tm_sec = 0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &fields);
    if (rest != NULL && *rest == '.')
        rest += 1 + strspn(rest + 1, "0123456789");
    if (rest == NULL || (rest = strptime(rest, "%z", &fields)) == NULL || *rest != '\0')
        return false;
    const int64_t offset_s = fields.tm_gmtoff, seconds = timegm(&fields) - offset_s;
    *ret_ms = seconds > 0 ? (uint64_t)seconds * 1000 : 0;
    return true;
}

/* A missing field is "". */
static const char *grant_make(const char *const texts[GRANT_FIELD_COUNT],
                              struct admin_s3_grant *grant)
{
    grant->expiry_ms = BASE_NEVER;
    if (!admin_s3_credentials_set(&grant->credentials, texts))
        return "has no valid AccessKeyId, SecretAccessKey or SessionToken";
    return texts[GRANT_EXPIRY][0] == '\0' || time_read(texts[GRANT_EXPIRY], &grant->expiry_ms)
               ? NULL
               : "has an Expiration that does not look like 2026-01-12T03:04:05Z";
}

static bool take_of_grant(void *context, const char *path, const char *text)
{
    static const char root[] =
        "/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/";
    char(*texts)[ADMIN_S3_TEXT_SIZE] = context;
    for (size_t i = 0; i < GRANT_FIELD_COUNT && base_starts_with(path, root); i++) {
        if (strcmp(path + strlen(root), grant_fields[i]) == 0)
            ADMIN_STORE(texts[i], "%s", text + strspn(text, " \t\r\n"));
    }
    return true;
}

const char *admin_s3_grant_read_xml(struct base_bytes xml, struct admin_s3_grant *grant)
{
    char texts[GRANT_FIELD_COUNT][ADMIN_S3_TEXT_SIZE] = {""};
    const char *flaw =
        elements_read(xml, take_of_grant, texts)
            ? grant_make((const char *const[]){texts[0], texts[1], texts[2], texts[3]}, grant)
            : "is no valid XML, or has a text of 16 KiB or more";
    explicit_bzero(texts, sizeof(texts));
    return flaw;
}

const char *admin_s3_grant_read_json(struct base_bytes json, struct admin_s3_grant *grant)
{
    const char *texts[GRANT_FIELD_COUNT];
    json_t *object = json_loadb((const char *)json.data, json.size, 0 /* flags */, NULL);
    bool is_valid = json_integer_value(json_object_get(object, "Version")) == 1;
    for (size_t i = 0; i < GRANT_FIELD_COUNT; i++) {
        const json_t *value = json_object_get(object, grant_fields[i]);
        is_valid &= value == NULL || json_is_null(value) || json_is_string(value);
        texts[i] = json_is_string(value) ? json_string_value(value) : "";
    }
    const char *flaw =
        is_valid ? grant_make(texts, grant) : "is no JSON object of texts with \"Version\": 1";
    json_decref(object);
    return flaw;
}

/* ---- Pages ---- */

struct listing {
    struct admin_s3_page *page;
    char key[ADMIN_S3_TEXT_SIZE];
    uint64_t size;
    bool has_size, is_escaped, is_last, is_truncated;
};

static bool add_entry(struct listing *listing, bool is_folder)
{
    struct admin_s3_page *page = listing->page;
    if (listing->key[0] == '\0' || (!is_folder && !listing->has_size) || page->count == ENTRIES_MAX)
        return false;
    page->entries = base_array_reserve(base_allocator_system(), page->entries, &page->capacity,
                                       page->count + 1, sizeof(*page->entries));
    char *key = strdup(listing->key);
    TORC_ASSERT(key != NULL);
    page->entries[page->count++] =
        (struct admin_s3_entry){key, is_folder ? 0 : listing->size, is_folder};
    listing->key[0] = '\0';
    listing->has_size = false;
    return true;
}

static bool take_of_page(void *context, const char *path, const char *text)
{
    static const char root[] = "/ListBucketResult/";
    struct listing *listing = context;
    if (!base_starts_with(path, root))
        return true;
    path += strlen(root);
    if (strcmp(path, "Contents") == 0 || strcmp(path, "CommonPrefixes") == 0)
        return add_entry(listing, strcmp(path, "Contents") != 0);
    if (strcmp(path, "Contents/Key") == 0 || strcmp(path, "CommonPrefixes/Prefix") == 0) {
        ADMIN_STORE(listing->key, "%s", text);
    } else if (strcmp(path, "Contents/Size") == 0) {
        listing->has_size = base_number_read_unsigned(base_bytes_text(text), &listing->size);
    } else if (strcmp(path, "NextContinuationToken") == 0) {
        ADMIN_STORE(listing->page->token, "%s", text);
    } else if (strcmp(path, "EncodingType") == 0) {
        listing->is_escaped = strcmp(text, "url") == 0;
    } else if (strcmp(path, "IsTruncated") == 0) {
        listing->is_truncated = strcmp(text, "true") == 0;
        listing->is_last = strcmp(text, "false") == 0;
    }
    return true;
}

/* Amazon writes a blank as "+". A zero byte becomes a control character, which no valid name has either. */
static bool unescape(char *key)
{
    int size, expected = 0; /* libcurl lets a % without two digits pass. */
    for (char *at = key; *at != '\0'; at++) {
        *at = (char)(*at == '+' ? ' ' : *at);
        expected += *at == '%' ? -1 : 1;
    }
    char *plain = curl_easy_unescape(NULL, key, 0, &size);
    TORC_ASSERT(plain != NULL);
    for (int i = 0; i <= size; i++)
        key[i] = (char)(plain[i] == '\0' && i < size ? 1 : plain[i]);
    curl_free(plain);
    return size == expected;
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct admin_s3_entry *)a)->key, ((const struct admin_s3_entry *)b)->key);
}

bool admin_s3_page_read(struct base_bytes xml, struct admin_s3_page *page)
{
    struct listing listing = {.page = page};
    admin_s3_page_fini(page);
    /* A page that does not say whether it is the last one could hide objects. */
    bool good = elements_read(xml, take_of_page, &listing) &&
                (listing.is_last || (listing.is_truncated && page->token[0] != '\0'));
    for (size_t i = 0; good && listing.is_escaped && i < page->count; i++)
        good = unescape(page->entries[i].key);
    if (listing.is_last)
        page->token[0] = '\0';
    if (!good)
        admin_s3_page_fini(page);
    else if (page->count > 1)
        qsort(page->entries, page->count, sizeof(*page->entries), compare_entries);
    return good;
}

void admin_s3_page_fini(struct admin_s3_page *page)
{
    for (size_t i = 0; i < page->count; i++)
        free(page->entries[i].key);
    base_array_free(base_allocator_system(), page->entries, &page->capacity,
                    sizeof(*page->entries));
    memset(page, 0, sizeof(*page));
}
