#include "admin/data/objects/s3.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/data/objects/s3_session.h"
#include "admin/data/objects/s3_verdict.h"
#include "lib/base/entropy.h"
#include "lib/base/prng.h"

enum {
    UNREACHED_TRIES_MAX = 4, /* An endpoint that has never answered is probably mistyped. */
    CORRECTIONS_MAX = 3,     /* A call changes region or credentials so often. */
    IDLE_PAGES_MAX = 10000,  /* A page may be empty, for example among many delete markers. */
    STALL_PER_ANSWER = 4,    /* A try waits so many times as long as the last answer took. */
    ERROR_TRIES_MAX =
        3, /* If a GET brings an error with status 200 so often, the object has these bytes. */
};

struct s3 {
    struct admin_objects head;
    struct admin_s3_address address;
    struct admin_s3_profile profile;
    struct admin_s3_times times;
    struct admin_s3_http *http;
    struct base_prng prng;
    uint64_t answer_ms; /* The duration of the last request that got an answer. */
};

/* All handles of a process have the same endpoint. */
static atomic_bool was_reached;

/* ---- A request with all its tries ---- */

struct call {
    const char *name, *verb; /* For the text of a failure. */
    struct admin_s3_request request;
    /* Only a list has these. Without a token, it asks for the first page. */
    const struct admin_objects_query *query;
    const char *token;
    struct admin_s3_page *page;
    uint32_t false_successes; /* The answers with a good status and an error in the body. */
    bool is_in_doubt;         /* A try may have been carried out, or may still be. */
    struct admin_s3_result result;
    struct admin_s3_error error;
};

/* A single request may hang while the store is well, and a new connection then gets an answer at once. The kernel takes
 * a body long before it is sent, so each KiB adds a millisecond. The last try has all the time. */
static uint32_t stall_of(const struct s3 *s3, const struct call *call, uint32_t tries)
{
    uint64_t ms = s3->times.stall_first_ms + STALL_PER_ANSWER * s3->answer_ms +
                  call->request.body.size / 1024;
    if (tries > 1)
        ms = UINT64_C(2) * call->request.stall_ms;
    return ms < s3->times.stall_ms && tries < s3->profile.tries_max ? (uint32_t)ms
                                                                    : s3->times.stall_ms;
}

/* A store or a proxy may send its status before it knows the outcome. */
static bool is_false_success(struct call *call)
{
    if (!admin_s3_is_error(base_builder_bytes(call->request.answer), &call->error))
        return false;
    return call->request.method != ADMIN_S3_GET || ++call->false_successes < ERROR_TRIES_MAX;
}

static enum admin_s3_verdict try_once(struct s3 *s3, struct call *call)
{
    if (!admin_s3_has_issuer(&s3->profile))
        (void)admin_s3_credentials_renew(&s3->profile.credentials);
    else if (!admin_s3_session_get(&s3->head, &s3->profile, &call->result))
        return admin_s3_verdict(&call->result, &call->error);
    struct base_builder url = base_builder_empty(base_allocator_system());
    if (call->query != NULL)
        admin_s3_list_url(&s3->profile, &s3->address, call->query, call->token, &url);
    else
        admin_s3_object_url(&s3->profile, &s3->address, call->name, &url);
    call->request.url = (const char *)url.data;
    uint64_t began_ms = admin_now_ms();
    admin_s3_http_send(s3->http, &s3->head, &s3->profile, &call->request, &call->result);
    base_builder_fini(&url);
    if (call->result.ending == ADMIN_S3_ANSWERED)
        s3->answer_ms = admin_now_ms() - began_ms;
    if (call->result.send_count > 0)
        was_reached = true;
    struct base_bytes answer = base_builder_bytes(call->request.answer);
    admin_s3_error_read(call->result.status >= 300 ? answer : base_bytes_text(""), &call->error);
    enum admin_s3_verdict verdict = admin_s3_verdict(&call->result, &call->error);
    if (call->request.front_size > 0 && call->result.status == 416) {
        call->request.answer->size = 0; /* An empty object has no first byte. */
        return ADMIN_S3_DONE;
    }
    if (verdict == ADMIN_S3_DONE && call->query != NULL &&
        !admin_s3_page_read(answer, call->page)) {
        ADMIN_STORE(call->error.message, "the answer is no valid list");
        return ADMIN_S3_TRY_LATER;
    }
    call->is_in_doubt = call->is_in_doubt || admin_s3_leaves_doubt(&call->result);
    return verdict == ADMIN_S3_DONE && call->query == NULL && is_false_success(call)
               ? ADMIN_S3_TRY_LATER
               : verdict;
}

/* Takes the region that a refusal names, or other credentials than those of the try. False: neither. */
static bool correct(struct s3 *s3, const struct call *call)
{
    long status = call->result.status;
    const char *region = call->result.region[0] != '\0' ? call->result.region : call->error.region;
    if ((status == 301 || status == 307 || status == 400) && admin_s3_region_is_valid(region) &&
        strcmp(region, s3->profile.region) != 0) {
        ADMIN_STORE(s3->profile.region, "%s", region);
        return true;
    }
    if (status != 400 && status != 401 && status != 403)
        return false;
    return admin_s3_has_issuer(&s3->profile)
               ? admin_s3_session_drop(&s3->profile.credentials, &call->error)
               : admin_s3_credentials_renew(&s3->profile.credentials);
}

/* Only a put or a delete can have an unknown outcome. */
static enum admin_objects_status give_up(struct s3 *s3, const struct call *call, uint32_t tries)
{
    bool is_unknown = call->is_in_doubt && call->request.method != ADMIN_S3_GET;
    return ADMIN_FAIL_AS(
        is_unknown ? ADMIN_OBJECTS_UNKNOWN : ADMIN_OBJECTS_FAILED, &s3->head.failure,
        "%s %s %s%s: %s", admin_object_path(&s3->head, call->name).text,
        is_unknown ? "may or may not be" : "cannot be", call->verb,
        tries > 1 ? admin_text(" after %u tries", tries).text : "",
        admin_s3_explain(&call->result, &call->error, &s3->profile.credentials).text);
}

static enum admin_objects_status perform(struct s3 *s3, struct call *call)
{
    uint64_t pause_ms = s3->times.pause_first_ms, end_ms = 0;
    for (uint32_t tries = 1, corrections = 0;; tries++) {
        call->request.stall_ms = stall_of(s3, call, tries);
        enum admin_s3_verdict verdict = try_once(s3, call);
        if (verdict == ADMIN_S3_DONE)
            return ADMIN_OBJECTS_OK;
        if (verdict == ADMIN_S3_NO_SUCH_KEY && call->query == NULL &&
            call->request.method != ADMIN_S3_PUT)
            return ADMIN_OBJECTS_NOT_FOUND;
        if (verdict == ADMIN_S3_CONDITION_FAILED && call->request.must_be_new)
            return ADMIN_OBJECTS_EXISTS;
        if (corrections < CORRECTIONS_MAX && correct(s3, call)) {
            corrections++;
            continue;
        }
        end_ms = end_ms != 0 ? end_ms : admin_now_ms() + s3->times.patience_ms;
        if (verdict != ADMIN_S3_TRY_LATER || tries - corrections >= s3->profile.tries_max ||
            (!was_reached && tries >= UNREACHED_TRIES_MAX) || admin_now_ms() >= end_ms)
            return give_up(s3, call, tries);
        /* The random part keeps clients that have failed together from trying again together. */
        if (!admin_s3_http_pause(&s3->head, base_prng_range(&s3->prng, pause_ms / 2, pause_ms)))
            return give_up(s3, call, tries);
        pause_ms = 2 * pause_ms < s3->times.pause_max_ms ? 2 * pause_ms : s3->times.pause_max_ms;
    }
}

/* ---- Objects ---- */

static enum admin_objects_status get_front(struct admin_objects *objects, const char *name,
                                           size_t size, struct base_builder *bytes)
{
    struct call call = {.name = name,
                        .verb = "read",
                        .request = {.method = ADMIN_S3_GET,
                                    .front_size = size,
                                    .answer = bytes,
                                    .answer_size_max = ADMIN_OBJECT_SIZE_MAX}};
    return perform((struct s3 *)objects, &call);
}

static enum admin_objects_status get(struct admin_objects *objects, const char *name,
                                     struct base_builder *bytes)
{
    return get_front(objects, name, 0 /* all */, bytes);
}

/* The object that a conditional PUT has met may be that of an earlier try, whose answer was lost. */
static enum admin_objects_status read_back(struct admin_objects *objects, const char *name,
                                           struct base_bytes bytes, struct base_builder *seen)
{
    enum admin_objects_status status = get(objects, name, seen);
    if (status == ADMIN_OBJECTS_OK)
        return base_bytes_equal(base_builder_bytes(seen), bytes) ? status : ADMIN_OBJECTS_EXISTS;
    return ADMIN_FAIL_AS(ADMIN_OBJECTS_UNKNOWN, &objects->failure,
                         "%s may or may not be written: an answer was lost, and the object "
                         "cannot be read back",
                         admin_object_path(objects, name).text);
}

static enum admin_objects_status put(struct admin_objects *objects, const char *name,
                                     struct base_bytes bytes, bool must_be_new)
{
    struct base_builder answer = base_builder_empty(base_allocator_system());
    struct call call = {.name = name,
                        .verb = "written",
                        .request = {.method = ADMIN_S3_PUT,
                                    .body = bytes,
                                    .must_be_new = must_be_new,
                                    .answer = &answer,
                                    .answer_size_max = ADMIN_S3_XML_SIZE_MAX}};
    enum admin_objects_status status = perform((struct s3 *)objects, &call);
    if (must_be_new)
        objects->has_refused_condition =
            status == ADMIN_OBJECTS_FAILED &&
            (call.result.status == 501 || strcmp(call.error.code, "NotImplemented") == 0);
    if (status == ADMIN_OBJECTS_EXISTS && call.is_in_doubt)
        status = read_back(objects, name, bytes, &answer);
    base_builder_fini(&answer);
    return status;
}

static enum admin_objects_status remove_object(struct admin_objects *objects, const char *name)
{
    struct base_builder answer = base_builder_empty(base_allocator_system());
    struct call call = {.name = name,
                        .verb = "deleted",
                        .request = {.method = ADMIN_S3_DELETE,
                                    .answer = &answer,
                                    .answer_size_max = ADMIN_S3_XML_SIZE_MAX}};
    enum admin_objects_status status = perform((struct s3 *)objects, &call);
    base_builder_fini(&answer);
    return status == ADMIN_OBJECTS_NOT_FOUND ? ADMIN_OBJECTS_OK : status;
}

/* ---- Lists ---- */

/* Returns the name of an entry that the query asks for, or NULL. */
static const char *name_of(const struct s3 *s3, const struct admin_objects_query *query,
                           const struct admin_s3_entry *entry)
{
    char copy[ADMIN_OBJECT_NAME_SIZE];
    size_t prefix_size = strlen(s3->address.prefix);
    if (entry->is_folder != query->folders ||
        strncmp(entry->key, s3->address.prefix, prefix_size) != 0)
        return NULL;
    const char *name = entry->key + prefix_size;
    size_t size = strlen(name);
    if (size == 0 || size >= sizeof(copy) || (name[size - 1] == '/') != entry->is_folder)
        return NULL;
    memcpy(copy, name, size + 1);
    copy[size - entry->is_folder] = '\0';
    return admin_object_name_is_valid(copy) &&
                   strncmp(name, query->prefix, strlen(query->prefix)) == 0 &&
                   strcmp(name, query->after) > 0
               ? name
               : NULL;
}

static bool ends_behind_prefix(const struct s3 *s3, const struct admin_objects_query *query,
                               const struct admin_s3_page *page)
{
    size_t size = strlen(s3->address.prefix);
    const char *key = page->count > 0 ? page->entries[page->count - 1].key : "";
    return page->count > 0 && strncmp(key, s3->address.prefix, size) == 0 &&
           strncmp(key + size, query->prefix, strlen(query->prefix)) > 0;
}

static enum admin_objects_status list(struct admin_objects *objects,
                                      const struct admin_objects_query *query,
                                      admin_object_taker take, void *context)
{
    struct s3 *s3 = (struct s3 *)objects;
    char token[ADMIN_S3_TEXT_SIZE] = "", last[ADMIN_OBJECT_NAME_SIZE] = "";
    struct admin_s3_page page = {0};
    struct base_builder answer = base_builder_empty(base_allocator_system());
    struct call call = {.name = query->prefix,
                        .verb = "listed",
                        .request = {.answer = &answer, .answer_size_max = ADMIN_S3_XML_SIZE_MAX},
                        .query = query,
                        .token = token,
                        .page = &page};
    enum admin_objects_status status = ADMIN_OBJECTS_OK;
    const char *flaw = NULL;
    bool wants_more = true;
    for (uint32_t idle_pages = 0; wants_more && flaw == NULL; idle_pages++) {
        status = perform(s3, &call);
        if (status != ADMIN_OBJECTS_OK)
            break;
        for (size_t i = 0; i < page.count && wants_more && flaw == NULL; i++) {
            const char *name = name_of(s3, query, &page.entries[i]);
            int order = name == NULL ? 0 : strcmp(name, last);
            if (order < 0)
                flaw = "the store's pages are not sorted";
            if (order <= 0)
                continue;
            ADMIN_STORE(last, "%s", name);
            idle_pages = 0;
            wants_more = take(context, name, page.entries[i].size);
        }
        wants_more = wants_more && page.token[0] != '\0' && !ends_behind_prefix(s3, query, &page);
        if (wants_more && (strcmp(token, page.token) == 0 || idle_pages == IDLE_PAGES_MAX))
            flaw = "the store's pages do not end";
        memcpy(token, page.token, sizeof(token));
    }
    admin_s3_page_fini(&page);
    base_builder_fini(&answer);
    if (flaw == NULL)
        return status;
    return ADMIN_FAIL_AS(ADMIN_OBJECTS_FAILED, &objects->failure, "%s cannot be listed: %s",
                         admin_object_path(objects, query->prefix).text, flaw);
}

/* ---- Handles ---- */

static void close_handle(struct admin_objects *objects)
{
    struct s3 *s3 = (struct s3 *)objects;
    if (s3->http != NULL)
        admin_s3_http_free(s3->http);
    explicit_bzero(&s3->profile, sizeof(s3->profile));
    base_free(base_allocator_system(), s3, sizeof(*s3));
}

static struct admin_objects *twin(struct admin_objects *objects);

/* Completes a handle that has its address, profile and times. */
static struct admin_objects *start(struct s3 *s3)
{
    static const struct admin_objects_calls calls = {.put = put,
                                                     .get = get,
                                                     .list = list,
                                                     .remove = remove_object,
                                                     .twin = twin,
                                                     .close = close_handle,
                                                     .get_front = get_front};
    uint64_t seed = base_entropy_number();
    s3->head = (struct admin_objects){.calls = &calls};
    int size = snprintf(s3->head.location, sizeof(s3->head.location), "s3://%s/%s",
                        s3->address.bucket, s3->address.prefix);
    s3->head.location[size - 1] = '\0';
    s3->http = admin_s3_http_new();
    s3->prng = base_prng_seeded(seed);
    return &s3->head;
}

static struct admin_objects *twin(struct admin_objects *objects)
{
    struct s3 *s3 = base_alloc(base_allocator_system(), sizeof(*s3));
    *s3 = *(struct s3 *)objects;
    return start(s3);
}

struct admin_objects *admin_objects_s3(const char *location, struct admin_s3_times times,
                                       struct admin_error *failure)
{
    struct s3 *s3 = base_alloc_zero(base_allocator_system(), sizeof(*s3));
    const char *flaw = admin_s3_address_read(location, &s3->address);
    s3->times = times;
    if (flaw != NULL)
        ADMIN_FAIL_INTO(failure, "%s", flaw);
    else if (admin_s3_profile_read(&s3->profile, failure))
        return start(s3);
    close_handle((struct admin_objects *)s3);
    return NULL;
}
