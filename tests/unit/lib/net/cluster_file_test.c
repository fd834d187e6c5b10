#include <criterion/criterion.h>
#include <string.h>

#include "lib/net/cluster_file.h"

#define ID   "00112233445566778899aabbccddeeff"
#define HALF ID "FFEEDDCCBBAA99887766554433221100"

static char error[NET_KEY_ERROR_SIZE];

/* The usual ways to write the same YAML give the same cluster file. */
Test(net_cluster_file, cluster_files_take_both_kinds_of_lists)
{
    static const char *const texts[] = {
        "cluster: " ID "\nseeds: [tcp://a:1, tcp://[::1]:2]\ncluster_keys: [" HALF "]",
        "---\r\n# c\r\ncluster: '" ID
        "' # c\r\nseeds:\r\n- \"tcp://a:1\"\r\n\r\n  - tcp://[::1]:2\r\n"
        "cluster_keys: " HALF "\r\n",
        "cluster_keys:\n  - " HALF
        "\nseeds: [\n tcp://a:1, # c\n 'tcp://[::1]:2',\n]\ncluster: " ID};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct net_cluster_file file;
        cr_assert(net_cluster_file_parse(base_bytes_text(texts[i]), error, &file), "%s", error);
        cr_assert(file.cluster[15] == 0xff && file.key_count == 1 && file.seed_count == 2);
        cr_assert_eq(file.keys[0].bytes[17], 0xee);
        cr_assert_str_eq(file.seeds[1], "tcp://[::1]:2");
    }
}

/* Each mistake in a cluster file is named, with its line. */
Test(net_cluster_file, cluster_files_name_their_mistakes)
{
    static const char *const cases[][2] = {
        {"", "lacks `cluster`"},
        {"cluster: " ID "\nseeds: tcp://a:1\ncluster_keys: []", "lacks `cluster_keys`"},
        {"cluster: " ID "\ncluster: " ID, "line 2: `cluster`"},
        {"\n\nseeds: [a]", "line 3: `seeds`"},
        {"seeds: [tcp://a:1", "line 1: expected a comma or ]"},
        {"seeds: [tcp://a:1,", "expected ]"},
        {"seeds: tcp://a:1, tcp://a:2", "a list is written as"},
        {"seed: tcp://a:1", "expected `cluster`"},
        {"cluster_keys: [" HALF "," HALF "," HALF "," HALF "," HALF "]", "1 to 4"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct net_cluster_file file;
        cr_assert_not(net_cluster_file_parse(base_bytes_text(cases[i][0]), error, &file));
        cr_assert_not_null(strstr(error, cases[i][1]), "%s: %s", cases[i][0], error);
    }
}
