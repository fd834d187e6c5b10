#include "lib/net/cluster_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/base/alloc.h"
#include "lib/base/hex.h"
#include "lib/net/address.h"
#include "lib/net/fields.h"
#include "lib/net/small_file.h"

static_assert((int)NET_CLUSTER_SEED_SIZE >= (int)NET_FIELD_SIZE, "a seed is never cut");

struct reading {
    struct net_cluster_file file;
    bool has_cluster;
};

static const char *take_field(void *context, const char *name, const char *value)
{
    struct reading *reading = context;
    struct net_cluster_file *file = &reading->file;
    if (strcmp(name, "cluster") == 0) {
        if (reading->has_cluster ||
            !base_hex_read(base_bytes_text(value), NET_CLUSTER_ID_SIZE, file->cluster))
            return "`cluster` must be one id of 32 hexadecimal digits";
        reading->has_cluster = true;
    } else if (strcmp(name, "seeds") == 0) {
        char buffer[NET_ADDRESS_TEXT_SIZE];
        const char *seed = net_address_spell_node(value, buffer, sizeof(buffer));
        if (file->seed_count == NET_CLUSTER_SEEDS_MAX || !net_address_is_peer(seed) ||
            strlen(seed) >= NET_FIELD_SIZE)
            return "`seeds` must be 1 to 32 addresses such as tcp://10.0.0.1:7401";
        memcpy(file->seeds[file->seed_count++], seed, strlen(seed) + 1);
    } else if (strcmp(name, "cluster_keys") == 0) {
        if (file->key_count == NET_CLUSTER_KEYS_MAX ||
            !net_key_read(value, &file->keys[file->key_count]))
            return "`cluster_keys` must be 1 to 4 public halves of 64 hexadecimal digits";
        file->key_count++;
    } else {
        return "expected `cluster`, `seeds` or `cluster_keys`";
    }
    return NULL;
}

bool net_cluster_file_parse(struct base_bytes content, char error[NET_KEY_ERROR_SIZE],
                            struct net_cluster_file *ret_file)
{
    struct reading reading = {0};
    size_t line;
    const char *flaw = net_fields_read(content, take_field, &reading, &line);
    const char *missing = !reading.has_cluster           ? "cluster"
                          : reading.file.seed_count == 0 ? "seeds"
                          : reading.file.key_count == 0  ? "cluster_keys"
                                                         : NULL;
    if (flaw != NULL)
        snprintf(error, NET_KEY_ERROR_SIZE, "line %zu: %s", line, flaw);
    else if (missing != NULL)
        snprintf(error, NET_KEY_ERROR_SIZE, "it lacks `%s`", missing);
    else
        *ret_file = reading.file;
    return flaw == NULL && missing == NULL;
}

bool net_cluster_file_lists(const struct net_cluster_file *file, const struct net_key *key)
{
    for (size_t i = 0; i < file->key_count; i++) {
        if (net_key_equal(&file->keys[i], key))
            return true;
    }
    return false;
}

enum torc_status net_cluster_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                       struct net_cluster_file *ret_file)
{
    struct net_small_file file;
    char flaw[NET_KEY_ERROR_SIZE];
    enum torc_status status = net_small_file_read_text(path, error, &file);
    if (status != TORC_OK)
        return status;
    if ((file.mode & S_IWOTH) != 0)
        snprintf(error, NET_KEY_ERROR_SIZE,
                 "everybody may write to %.200s, and so add a key: run `chmod o-w` on it", path);
    else if (!net_cluster_file_parse(base_bytes_of(file.bytes, file.size), flaw, ret_file))
        snprintf(error, NET_KEY_ERROR_SIZE, "%.200s is not a cluster file: %.200s", path, flaw);
    else
        return TORC_OK;
    return TORC_INVALID;
}

void net_cluster_file_format(const struct net_cluster_file *file, struct base_builder *out)
{
    char hex[NET_KEY_TEXT_SIZE];
    base_builder_format(out,
                        "# Every process of a torc cluster has this file. It holds no secret.\n"
                        "cluster: %s\nseeds:\n",
                        base_hex_write(file->cluster, NET_CLUSTER_ID_SIZE, hex));
    for (size_t i = 0; i < file->seed_count; i++)
        base_builder_format(out, "  - %s\n", file->seeds[i]);
    /* The keys come last, so that a rotation can append a line. */
    base_builder_text(out, "cluster_keys:\n");
    for (size_t i = 0; i < file->key_count; i++)
        base_builder_format(out, "  - %s\n", net_key_text(&file->keys[i], hex));
}

static enum torc_status file_write(const char *path, const struct net_cluster_file *file,
                                   bool replaces, char error[NET_KEY_ERROR_SIZE])
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    net_cluster_file_format(file, &text);
    const mode_t mode = S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH;
    struct base_bytes content = base_builder_bytes(&text);
    enum torc_status status =
        replaces ? net_small_file_replace(path, content, mode, NULL /* owner */, error)
                 : net_small_file_make(path, content, mode, error);
    base_builder_fini(&text);
    return status;
}

enum torc_status net_cluster_file_write(const char *path, const struct net_cluster_file *file,
                                        char error[NET_KEY_ERROR_SIZE])
{
    return file_write(path, file, false /* replaces */, error);
}

enum torc_status net_cluster_file_replace(const char *path, const struct net_cluster_file *file,
                                          char error[NET_KEY_ERROR_SIZE])
{
    return file_write(path, file, true /* replaces */, error);
}
