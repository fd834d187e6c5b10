/* Reads any bytes as a page of a list, as an error, as credentials, as a file of profiles, and as a location. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "admin/data/objects/s3_answer.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_page(struct base_bytes input)
{
    struct admin_s3_page page = {0};
    TORC_ASSERT(admin_s3_page_read(input, &page) || page.count == 0);
    for (size_t i = 1; i < page.count; i++)
        TORC_ASSERT(strcmp(page.entries[i - 1].key, page.entries[i].key) <= 0);
    admin_s3_page_fini(&page);
}

static void read_location(struct base_bytes input)
{
    static const struct admin_s3_profile profile = {.endpoint = "http://store.test"};
    char location[1024];
    struct admin_s3_address address;
    snprintf(location, sizeof(location), "%.*s", (int)input.size,
             input.size > 0 ? (const char *)input.data : "");
    if (admin_s3_address_read(location, &address) != NULL)
        return;
    struct base_builder url = base_builder_empty(base_allocator_system());
    admin_s3_object_url(&profile, &address, "name", &url);
    const char *path = (const char *)url.data + strlen(profile.endpoint);
    TORC_ASSERT(path[0] == '/' && strpbrk(path, "?#@ \r\n") == NULL &&
                strstr(path, "/../") == NULL);
    base_builder_fini(&url);
}

/* Reading a profile runs no command, and sends no request. */
static void read_profile(struct base_bytes input)
{
    static struct admin_s3_profile profile;
    char path[32];
    struct admin_error failure;
    int fd = memfd_create("profiles", MFD_CLOEXEC);
    TORC_ASSERT(fd >= 0 && write(fd, input.data, input.size) == (ssize_t)input.size);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    setenv("AWS_CONFIG_FILE", path, 1);
    setenv("AWS_SHARED_CREDENTIALS_FILE", path, 1);
    if (admin_s3_profile_read(&profile, &failure))
        TORC_ASSERT(strchr(profile.issuer.command, '\n') == NULL);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_bytes input = base_bytes_of(data, size);
    struct admin_s3_error error;
    read_page(input);
    read_location(input);
    static struct admin_s3_grant grant;
    if (admin_s3_grant_read_xml(input, &grant) == NULL ||
        admin_s3_grant_read_json(input, &grant) == NULL)
        TORC_ASSERT(strpbrk(grant.credentials.token, " \r\n") == NULL);
    admin_s3_error_read(input, &error);
    for (const char *at = error.message; *at != '\0'; at++)
        TORC_ASSERT(*at >= ' ' && *at < 0x7f);
    read_profile(input);
    return 0;
}
