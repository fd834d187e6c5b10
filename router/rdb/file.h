/*
 * router/rdb/file -- reads and writes whole RDB files.
 *
 *     a file     "REDIS0011" or "VALKEY080", entries, 0xff, u64 checksum of all before it (0: none)
 *     a key      [0xfc, u64 expiry in Unix ms], the form of its value, its name, the value
 *
 * Other bytes in the place of a form select a database, or begin facts about the server.
 *
 * The reader's memory depends on its limits, and not on the file. It learns only at the end whether the
 * checksum holds, so a caller that must not act on a damaged file reads it twice.
 */
#ifndef TORC_ROUTER_RDB_FILE_H
#define TORC_ROUTER_RDB_FILE_H

#include "router/rdb/value.h"
#include "router/rdb/window.h"

enum { RDB_MAGIC_SIZE = 9 };

/* The reason why torc cannot hold an entry. */
enum rdb_lack {
    RDB_LACK_NONE,
    RDB_LACK_KEY_SIZE,
    RDB_LACK_VALUE_SIZE,
    RDB_LACK_DATABASE,
    RDB_LACK_ARRAY,
    RDB_LACK_MODULE_VALUE,
    /* The next two entries are no keys. */
    RDB_LACK_MODULE_DATA,
    RDB_LACK_FUNCTIONS, /* A library. `string` has its text, or is empty if that is too large. */
    RDB_LACK_COUNT
};

enum rdb_flaw {
    RDB_FLAW_NONE,
    RDB_FLAW_UNREADABLE, /* The source has failed. */
    RDB_FLAW_FOREIGN,
    RDB_FLAW_VERSION,
    RDB_FLAW_TRUNCATED,
    RDB_FLAW_OVERRUN, /* An entry reaches past the end, but the file ends as whole ones do. */
    RDB_FLAW_CHECKSUM,
    RDB_FLAW_MALFORMED,    /* An entry does not decode, though no checksum speaks against it. */
    RDB_FLAW_UNKNOWN_FORM, /* The same, for the entry's first byte. */
    RDB_FLAW_TRAILING,     /* A whole file is followed by other bytes than zeros. */
    RDB_FLAW_SLOT_IMPORT,  /* A node of Valkey has saved it while it had only a part of a slot. */
};

/* Its bytes are borrowed until the next entry is read. */
struct rdb_entry {
    enum rdb_lack lack;
    enum base_type type; /* Without a lack, a collection is in the caller's `collection`. */
    uint64_t database;
    struct base_bytes name; /* The key, or the module. Empty if it is too long to be read. */
    struct base_bytes string;
    bool expires;
    int64_t expiry_ms;
    bool has_timed_fields; /* Only a caller sets it, since the spill may have taken those fields. */
};

struct rdb_file_config {
    const struct base_allocator *allocator;
    struct rdb_source source; /* Its pieces have at most 1 MiB. */
    uint32_t key_size_max, value_size_max;
    uint32_t
        string_size_max; /* A string above value_size_max and up to this size is a LONG_STRING. */
    struct rdb_spill *spill;
};

/* The file's statements about itself. */
struct rdb_facts {
    uint8_t magic[RDB_MAGIC_SIZE];
    unsigned version;
    bool is_valkey, is_aof_base, has_checksum;
    char server_version[16]; /* Only digits and points. */
    uint64_t saved_ms;       /* Unix time. 0: unknown. */
    uint64_t checksum;       /* As it was computed, so a file without a checksum has one here. */
};

/* It must not be moved. */
struct rdb_file {
    struct rdb_file_config config;
    struct rdb_window window;
    struct rdb_input input;
    struct base_builder name, string;
    struct rdb_entry next; /* Has the database, and the expiry that was announced. */
    struct rdb_facts facts;
    enum rdb_flaw flaw;
    uint64_t entry_offset; /* The last entry begins here, with the byte `form`. */
    uint8_t form;
    bool has_ended;
};

void rdb_file_open(struct rdb_file *file, const struct rdb_file_config *config);
void rdb_file_close(struct rdb_file *file);

/* Reads the next key, or the next other thing that torc lacks. False: the file has ended or has a flaw. */
bool rdb_file_next(struct rdb_file *file, struct collection *collection,
                   struct rdb_entry *ret_entry);

/* Notes that the caller has found the last entry malformed. */
void rdb_file_refuse(struct rdb_file *file);

/* Call it once, after rdb_file_next has returned false. It reads the rest, to tell damage from other flaws. */
enum rdb_flaw rdb_file_judge(struct rdb_file *file);

/* ---- Writing ---- */

/* The version is RDB_VERSION_WRITTEN, RDB_VERSION_TIMED, RDB_VERSION_STREAMS or RDB_VERSION_VALKEY_MIN. */
void rdb_file_write_start(struct base_builder *out, unsigned version, uint64_t saved_ms);
/* The keys that follow are in this database. A database may come several times. */
void rdb_file_write_database(struct base_builder *out, uint64_t database);
/* Writes all that stands before the value. An expiry of 0 is none. */
void rdb_file_write_key(struct base_builder *out, unsigned form, struct base_bytes name,
                        uint64_t expiry_ms);
/* `checksum` covers all bytes of the file before those in `out`. */
void rdb_file_write_end(struct base_builder *out, uint64_t checksum);

#endif /* TORC_ROUTER_RDB_FILE_H */
