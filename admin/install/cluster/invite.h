/*
 * admin/install/cluster/invite -- the text that carries a cluster's files from its profile to a machine.
 *
 *   == retired 3b6a27bcceb6a42d 62a3a8d02a6f0d73
 *   == cluster.yaml
 *   ...the lines of that file, and so on for the other files...
 *   == made 1767225600000 auto 3
 *   == end 5f0c2e1d4b3a6978
 *
 * The lines "retired" are optional (see `retired`). They come first and are outside the checksum, so that the previous
 * release skips them. "auto 3" is optional too (see `auto_hosts`).
 *
 * The last line has a checksum of the lines before it, so that a paste that lost or changed a line is
 * noticed. It is no signature. The encoding, the ends of lines (lib/base/text.h), empty lines, and whatever stands
 * before the first file or after the last line do not count.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_INVITE_H
#define TORC_ADMIN_INSTALL_CLUSTER_INVITE_H

#include <stdio.h>

#include "admin/cli/error.h"
#include "lib/base/builder.h"
#include "lib/net/cluster_file.h"
#include "lib/net/small_file.h"

#define ADMIN_INVITE_END "== end " /* The last line begins so. */

enum admin_invite_file {
    ADMIN_INVITE_CLUSTER_FILE,
    ADMIN_INVITE_CLUSTER_KEY, /* Empty in an invite for routers alone. */
    ADMIN_INVITE_ROUTER_KEY,
    ADMIN_INVITE_TLS_KEY,
    ADMIN_INVITE_TLS_CERT,
    ADMIN_INVITE_FILES
};
extern const char *const admin_invite_names[ADMIN_INVITE_FILES];

enum { ADMIN_RETIRED_MAX = 256 };

struct admin_retired { /* Tags of secrets that were replaced (retired.h), the oldest first. */
    uint64_t tags[ADMIN_RETIRED_MAX];
    size_t count;
};

bool admin_retired_has(const struct admin_retired *retired, uint64_t tag);
/* A full list forgets its oldest tag. */
void admin_retired_add(struct admin_retired *retired, uint64_t tag);
/* Write the lines "retired", and add the tags of all such lines in a text. */
void admin_retired_write(const struct admin_retired *retired, struct base_builder *out);
void admin_retired_read(struct base_bytes text, struct admin_retired *retired);

struct admin_invite {
    struct net_small_file files[ADMIN_INVITE_FILES];
    uint64_t made_ms;                /* Unix time. */
    struct net_cluster_file cluster; /* The content of the first file. */
    /* Not 0: a first setup sizes its machine, for a cluster of so many hosts. */
    uint16_t auto_hosts;
    struct admin_retired retired; /* The secrets that only earlier invites of the profile had. */
};

/* Appends the text for the files and the time. It leaves out empty files. */
void admin_invite_write(const struct admin_invite *invite, struct base_builder *out);

/* False: `error` says what is wrong, and quotes nothing. *invite then has the lines that were read. */
bool admin_invite_parse(struct base_bytes text, struct admin_error *error,
                        struct admin_invite *invite);

/* Reads and parses an invite. Stops after its last line, so that a paste needs no Ctrl-D. */
bool admin_invite_read(FILE *in, struct admin_error *error, struct admin_invite *invite);

/* Reads the value of an option --size. False: it is neither "auto" nor "one". */
bool admin_invite_size_read(const char *word, bool *ret_is_auto);

/* Finds the public half of the invite's cluster key or routers' key. False: it lacks that key, as one for routers
 * alone lacks the cluster key. */
bool admin_invite_key(const struct admin_invite *invite, enum admin_invite_file file,
                      struct net_key *ret_key);

static inline struct base_bytes admin_invite_content(const struct admin_invite *invite,
                                                     enum admin_invite_file file)
{
    return base_bytes_of(invite->files[file].bytes, invite->files[file].size);
}

#endif /* TORC_ADMIN_INSTALL_CLUSTER_INVITE_H */
