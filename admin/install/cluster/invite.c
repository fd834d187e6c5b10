#include "admin/install/cluster/invite.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/cli/text.h"
#include "lib/base/hash.h"
#include "lib/base/hex.h"
#include "lib/base/slice.h"
#include "lib/base/text.h"

#define HEADING "== "
#define MADE    "== made "
#define RETIRED "== retired"
#define AUTO    " auto "

enum { TAGS_PER_LINE = 4, TAG_DIGITS = 16 };
enum { LINE_SIZE = 32 /* Holds the last two lines. */, INVITE_SIZE_MAX = 256 << 10 };

const char *const admin_invite_names[ADMIN_INVITE_FILES] = {"cluster.yaml", "cluster.key",
                                                            "router.key", "tls.key", "tls.crt"};

/* Takes the next line that is not empty off the text. */
static bool take_line(struct base_bytes *text, struct base_bytes *ret_line)
{
    while (text->size > 0) {
        struct base_bytes line = base_slice_split(text, '\n');
        while (line.size > 0 && memchr(" \t\r", line.data[line.size - 1], 3) != NULL)
            line.size--;
        *ret_line = line;
        if (line.size > 0)
            return true;
    }
    return false;
}

bool admin_retired_has(const struct admin_retired *retired, uint64_t tag)
{
    size_t at = 0;
    while (at < retired->count && retired->tags[at] != tag)
        at++;
    return at < retired->count;
}

void admin_retired_add(struct admin_retired *retired, uint64_t tag)
{
    if (admin_retired_has(retired, tag))
        return;
    if (retired->count == ADMIN_RETIRED_MAX)
        memmove(retired->tags, retired->tags + 1, --retired->count * sizeof(tag));
    retired->tags[retired->count++] = tag;
}

void admin_retired_write(const struct admin_retired *retired, struct base_builder *out)
{
    for (size_t i = 0; i < retired->count; i++)
        base_builder_format(out, "%s %016" PRIx64 "%s", i % TAGS_PER_LINE == 0 ? RETIRED : "",
                            retired->tags[i],
                            (i + 1) % TAGS_PER_LINE == 0 || i + 1 == retired->count ? "\n" : "");
}

void admin_retired_read(struct base_bytes text, struct admin_retired *retired)
{
    for (struct base_bytes line; take_line(&text, &line);) {
        if (!base_slice_skip(&line, RETIRED))
            continue;
        while (base_slice_skip(&line, " ") && line.size >= TAG_DIGITS) {
            uint64_t tag;
            if (base_hex_read_u64(base_slice_take(&line, TAG_DIGITS), &tag))
                admin_retired_add(retired, tag);
        }
    }
}

static struct admin_text last_line(uint64_t checksum)
{
    return admin_text(ADMIN_INVITE_END "%016" PRIx64, checksum);
}

void admin_invite_write(const struct admin_invite *invite, struct base_builder *out)
{
    base_builder_text(out, "# An invite to a torc cluster, for torc-setup. Keep it secret.\n");
    admin_retired_write(&invite->retired, out);
    size_t begin = out->size;
    struct base_bytes line;
    for (enum admin_invite_file file = 0; file < ADMIN_INVITE_FILES; file++) {
        struct base_bytes content = admin_invite_content(invite, file);
        if (content.size > 0)
            base_builder_format(out, HEADING "%s\n", admin_invite_names[file]);
        while (take_line(&content, &line)) {
            base_builder_append(out, line);
            base_builder_text(out, "\n");
        }
    }
    base_builder_format(out, MADE "%" PRIu64, invite->made_ms);
    if (invite->auto_hosts != 0)
        base_builder_format(out, AUTO "%u", invite->auto_hosts);
    base_builder_text(out, "\n");
    struct base_bytes written = base_bytes_of(out->data + begin, out->size - begin);
    uint64_t checksum = 0;
    while (take_line(&written, &line))
        checksum = base_hash_seeded(line, checksum);
    base_builder_format(out, "%s\n", last_line(checksum).text);
}

/* Returns the file that the line begins. NULL: it begins none. */
static struct net_small_file *file_of(struct base_bytes line, struct admin_invite *invite)
{
    if (!base_slice_skip(&line, HEADING))
        return NULL;
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++) {
        if (base_bytes_equal(line, base_bytes_text(admin_invite_names[i])))
            return &invite->files[i];
    }
    return NULL;
}

/* Returns NULL, or what is wrong. */
static const char *split(struct base_bytes text, struct admin_invite *invite)
{
    struct net_small_file *file = NULL;
    struct base_bytes line;
    uint64_t checksum = 0;
    while (take_line(&text, &line)) {
        struct net_small_file *next = file_of(line, invite);
        struct base_bytes rest = line;
        if (file == NULL && next == NULL) {
            admin_retired_read(line, &invite->retired);
            continue;
        }
        if (base_slice_skip(&rest, ADMIN_INVITE_END))
            return base_bytes_equal(line, base_bytes_text(last_line(checksum).text))
                       ? NULL
                       : "its checksum is wrong, so a line was changed or lost";
        checksum = base_hash_seeded(line, checksum);
        if (next != NULL) {
            file = next;
        } else if (base_slice_skip(&rest, MADE) && rest.size < LINE_SIZE) {
            const struct admin_text made = admin_text_of(rest);
            char *end;
            invite->made_ms = strtoull(made.text, &end, 10);
            if (base_starts_with(end, AUTO))
                invite->auto_hosts = (uint16_t)strtoul(end + strlen(AUTO), NULL, 10);
        } else if (line.size >= sizeof(file->bytes) - file->size) {
            return "one of its files has more than 16KiB";
        } else {
            memcpy(file->bytes + file->size, line.data, line.size);
            file->size += line.size;
            file->bytes[file->size++] = '\n';
        }
    }
    return file == NULL ? "it lacks the line `== cluster.yaml`"
                        : "it is cut off before the line `== end`";
}

/* Returns what is wrong with the file, or NULL. */
static const char *flaw_of(struct admin_invite *invite, enum admin_invite_file file)
{
    struct base_bytes content = admin_invite_content(invite, file);
    struct net_key_pair pair;
    if (content.size == 0)
        return file == ADMIN_INVITE_CLUSTER_KEY ? NULL : "it is missing";
    if (file == ADMIN_INVITE_CLUSTER_FILE)
        return net_cluster_file_parse(content, admin_why, &invite->cluster) ? NULL : admin_why;
    if (file == ADMIN_INVITE_TLS_KEY || file == ADMIN_INVITE_TLS_CERT)
        return NULL;
    if (!net_key_pair_parse(content, admin_why, &pair))
        return admin_why;
    explicit_bzero(pair.secret, sizeof(pair.secret));
    bool is_listed = net_cluster_file_lists(&invite->cluster, &pair.public_half);
    if (is_listed == (file == ADMIN_INVITE_CLUSTER_KEY))
        return NULL;
    return is_listed ? "it is a cluster key, which routers must not have"
                     : "`cluster_keys` of cluster.yaml lacks its public half";
}

bool admin_invite_parse(struct base_bytes text, struct admin_error *error,
                        struct admin_invite *invite)
{
    memset(invite, 0, sizeof(*invite));
    size_t size, room = BASE_TEXT_ROOM(text.size);
    uint8_t *plain = base_alloc(base_allocator_system(), room);
    const char *damage = base_text_read(text, BASE_TEXT_WORDS, plain, &size);
    if (damage == NULL)
        damage = split(base_bytes_of(plain, size), invite);
    explicit_bzero(plain, room);
    base_free(base_allocator_system(), plain, room);
    if (damage != NULL)
        return ADMIN_FAIL_INTO(error, "%s", damage);
    for (enum admin_invite_file file = 0; file < ADMIN_INVITE_FILES; file++) {
        const char *flaw = flaw_of(invite, file);
        if (flaw != NULL)
            return ADMIN_FAIL_INTO(error, "%s: %.400s", admin_invite_names[file], flaw);
    }
    return true;
}

bool admin_invite_read(FILE *in, struct admin_error *error, struct admin_invite *invite)
{
    static char text[INVITE_SIZE_MAX];
    size_t size = 0, line = 0;
    for (int byte; size < sizeof(text) - 1 && (byte = getc(in)) != EOF;) {
        text[size++] = (char)byte;
        if (byte == '\n' && strncmp(text + line, ADMIN_INVITE_END, strlen(ADMIN_INVITE_END)) == 0)
            break;
        line = byte == '\n' ? size : line;
    }
    bool is_invite = admin_invite_parse(base_bytes_of(text, size), error, invite);
    explicit_bzero(text, size);
    return is_invite;
}

bool admin_invite_size_read(const char *word, bool *ret_is_auto)
{
    if (strcmp(word, "auto") != 0 && strcmp(word, "one") != 0)
        return false;
    *ret_is_auto = strcmp(word, "auto") == 0;
    return true;
}

bool admin_invite_key(const struct admin_invite *invite, enum admin_invite_file file,
                      struct net_key *ret_key)
{
    struct net_key_pair pair;
    struct base_bytes content = admin_invite_content(invite, file);
    if (content.size == 0 || !net_key_pair_parse(content, admin_why, &pair))
        return false;
    *ret_key = pair.public_half;
    explicit_bzero(&pair, sizeof(pair));
    return true;
}
