#include "shard/driver/format.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hex.h"
#include "lib/base/number.h"
#include "lib/base/program.h"
#include "lib/base/units.h"
#include "lib/base/version.h"
#include "lib/net/cluster_file.h"
#include "shard/driver/config.h"
#include "shard/store/driver/rocks.h"

static const char usage[] =
    "Usage: torc-shard format --dir DIR --cluster HEX32 [--node N] [--segment-size SIZE]\n"
    "\n"
    "Makes the data directory DIR for a node of the cluster, and prints its storage id.\n"
    "DIR must be empty, or not exist yet; nothing is ever formatted twice.\n"
    "\n"
    "Options:\n"
    "  --dir DIR             the data directory; the folder that it is in must exist\n"
    "  --cluster HEX32       the cluster's id: 32 hexadecimal digits, the same for all its nodes\n"
    "  --cluster-file FILE   takes the id from the file cluster.yaml, instead of --cluster\n"
    "  --node N              the node's number in the cluster, from 1 on. Without it,\n"
    "                        `torc-admin init`, `grow` or `replace` gives the node one\n"
    "  --segment-size SIZE   of the log's files (64MiB)\n"
    "  -h, --help            this text\n"
    "\n"
    "Example:\n"
    "  torc-shard format --dir /var/lib/torc --cluster 5f0c2e1d4b3a69788796a5b4c3d2e1f0\n"
    "\n"
    "Exit status: 0; 1, the directory was not made; 2, the command line is wrong.\n";

enum {
    FORMAT_BLOCK_SIZE = 512,
    FORMAT_SEGMENT_SIZE_MIN = 20 << 20, /* Holds the largest batch with the stamps of its blocks. */
    FORMAT_SEGMENT_SIZE_MAX = 1 << 30,
};
static_assert(FORMAT_SEGMENT_SIZE_MIN >= SHARD_LOG_BATCH_SIZE_MAX / 16 * 18,
              "a batch fits into a segment");

struct format_arguments {
    const char *dir;
    struct store_directory_format_options options;
};

static int complain(const char *text, const char *what)
{
    fprintf(stderr, "torc-shard format: %s%s (torc-shard format --help shows all options)\n", text,
            what);
    return 2;
}

static bool read_segment_size(const char *text, uint64_t *size)
{
    const struct base_units_form form = {.quantity = BASE_BYTES, .bare = 1};
    return base_units_read(form, text, size) == NULL && *size >= FORMAT_SEGMENT_SIZE_MIN &&
           *size <= FORMAT_SEGMENT_SIZE_MAX;
}

/* Reads a whole decimal number from min to max; false: the text is something else. */
static bool read_number(const char *text, uint64_t min, uint64_t max, uint64_t *ret_number)
{
    return base_number_read_unsigned(base_bytes_text(text), ret_number) && *ret_number >= min &&
           *ret_number <= max;
}

static const struct option options[] = {{"dir", required_argument, NULL, 'd'},
                                        {"cluster", required_argument, NULL, 'c'},
                                        {"cluster-file", required_argument, NULL, 'f'},
                                        {"node", required_argument, NULL, 'n'},
                                        {"segment-size", required_argument, NULL, 's'},
                                        {"help", no_argument, NULL, 'h'},
                                        {"version", no_argument, NULL, 'V'},
                                        {0}};

/* Reports an option that getopt does not know, or one without its value (`known`). */
static int complain_of(const char *word, bool known)
{
    char text[128], typed[BASE_NEAREST_SIZE_MAX + 1];
    struct base_nearest nearest = {.word = typed};
    if (known)
        return complain("a value is missing behind ", word);
    size_t dashes = strspn(word, "-");
    snprintf(typed, sizeof(typed), "%.*s", (int)strcspn(word + dashes, "="), word + dashes);
    for (size_t i = 0; options[i].name != NULL; i++)
        base_nearest_offer(&nearest, options[i].name);
    if (nearest.name == NULL)
        return complain("there is no option ", word);
    snprintf(text, sizeof(text), "did you mean --%s? There is no option ", nearest.name);
    return complain(text, word);
}

/* False: that was reported. */
static bool read_id_from(const char *path, uint8_t *ret_id)
{
    struct net_cluster_file file;
    char error[NET_KEY_ERROR_SIZE];
    if (net_cluster_file_read(path, error, &file) != TORC_OK) {
        complain("--cluster-file is refused: ", error);
        return false;
    }
    memcpy(ret_id, file.cluster, STORE_ID_SIZE);
    return true;
}

/* Returns 0 to go on, or the exit status + 1. */
static int parse(int argc, char **argv, struct format_arguments *ret)
{
    bool cluster = false;
    uint64_t node = 0, segment_size = SHARD_DRIVER_SEGMENT_SIZE;
    int option;
    opterr = 0;
    while ((option = getopt_long(argc, argv, ":hV", options, NULL)) != -1) {
        if (option == 'd')
            ret->dir = optarg;
        else if (option == 'c' && !(cluster = base_hex_read(base_bytes_text(optarg), STORE_ID_SIZE,
                                                            ret->options.cluster_id)))
            return complain("--cluster wants 32 hexadecimal digits, not ", optarg) + 1;
        else if (option == 'f' && !(cluster = read_id_from(optarg, ret->options.cluster_id)))
            return BASE_EXIT_USAGE + 1;
        else if (option == 'n' && !read_number(optarg, 1, UINT32_MAX, &node))
            return complain("--node wants a number from 1 to 4294967295, not ", optarg) + 1;
        else if (option == 's' && !read_segment_size(optarg, &segment_size))
            return complain("--segment-size wants a size from 20MiB (20971520) to 1GiB, not ",
                            optarg) +
                   1;
        else if (option == 'h')
            return fputs(usage, stdout), 1;
        else if (option == 'V')
            return base_program_print_version("torc-shard") + 1;
        else if (option == '?' || option == ':')
            return complain_of(argv[optind - 1], option == ':') + 1;
    }
    if (optind < argc)
        return complain("every value has its option in front, such as --dir DIR; not so ",
                        argv[optind]) +
               1;
    if (ret->dir == NULL || !cluster)
        return complain("both --dir and --cluster are needed; missing is ",
                        ret->dir == NULL ? "--dir" : "--cluster") +
               1;
    ret->options.node = (uint32_t)node;
    ret->options.segment_size = segment_size;
    return 0;
}

enum torc_status shard_format_make_state(void *context, const char *state_path)
{
    struct shard_format_error *error = context;
    struct store_rocks_config config = store_rocks_config_default(state_path);
    config.create = true;
    struct store_kv *kv;
    enum torc_status status = store_rocks_open(&config, error->text, sizeof(error->text), &kv);
    if (status == TORC_OK)
        store_kv_close(kv);
    return status;
}

bool shard_format_directory(const char *path, struct store_directory_format_options wanted,
                            struct store_superblock *ret_superblock,
                            char text[STORE_DIRECTORY_TEXT_SIZE])
{
    struct shard_format_error error = {0};
    wanted.feature_level = TORC_LEVEL_MIN;
    wanted.block_size = FORMAT_BLOCK_SIZE;
    wanted.make_state = shard_format_make_state;
    wanted.context = &error;
    if (store_directory_format(path, &wanted, ret_superblock, text, STORE_DIRECTORY_TEXT_SIZE) ==
        TORC_OK)
        return true;
    size_t size = strlen(text);
    if (error.text[0] != '\0')
        snprintf(text + size, STORE_DIRECTORY_TEXT_SIZE - size, ": %s", error.text);
    return false;
}

int shard_driver_format(int argc, char **argv)
{
    struct format_arguments arguments = {0};
    int code = parse(argc, argv, &arguments);
    if (code != 0)
        return code - 1;
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    if (!shard_format_directory(arguments.dir, arguments.options, &superblock, text)) {
        fprintf(stderr, "torc-shard format: %s\n", text);
        return 1;
    }
    printf("storage=%s\n", base_hex_write(superblock.storage_id, STORE_ID_SIZE, text));
    return 0;
}
