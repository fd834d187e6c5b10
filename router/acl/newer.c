#include "router/acl/newer.h"

#include "router/acl/words.h"

static const char commands[] =
    "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
    "armset arnext arop arring arscan arseek arset client|import-source "
    "clusterscan cluster|cancelslotmigrations cluster|flushslot "
    "cluster|getslotmigrations cluster|migrateslots cluster|migration cluster|myshardid "
    "cluster|slot-stats cluster|syncslots "
    "hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop "
    "trimslots "
    "vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim ";

/* All but the first belong to modules, which Redis 8 and Valkey's bundle load by default. */
static const char categories[] = "array bloom cms cuckoo json search tdigest timeseries topk";

bool acl_newer_has_command(struct base_bytes name)
{
    bool is_of_module = name.size > 2 && memchr(name.data + 1, '.', name.size - 2) != NULL;
    return (is_of_module && !acl_word_has_blank(name)) ||
           acl_text_has_word(base_bytes_text(commands), name);
}

bool acl_newer_has_category(struct base_bytes name)
{
    return acl_text_has_word(base_bytes_text(categories), name);
}
