/*
 * lib/wire/troubles -- the codes by which a node's status says why the node, or a replica, does not work (troubles.def).
 */
#ifndef TORC_LIB_WIRE_TROUBLES_H
#define TORC_LIB_WIRE_TROUBLES_H

#define WIRE_UPGRADE_TEXT                                                                          \
    "this version serves no client at the cluster's feature level: start it on all nodes, and "    \
    "run `torc-admin upgrade`"

enum wire_trouble {
#define TROUBLE(name, ...) WIRE_TROUBLE_##name,
#include "lib/wire/troubles.def"
#undef TROUBLE
    WIRE_TROUBLE_COUNT
};

static inline const char *wire_trouble_text(enum wire_trouble trouble)
{
    static const char *const texts[] = {
#define TROUBLE(name, problem, has_advice, text) (text),
#include "lib/wire/troubles.def"
#undef TROUBLE
    };
    return texts[trouble];
}

/* Sets the code and the text in a StatusReply or a ReplicaStatus. */
#define WIRE_TROUBLE_SET(status, code)                                                             \
    ((status)->trouble = (char *)(uintptr_t)wire_trouble_text((status)->trouble_code = (code)))

#endif /* TORC_LIB_WIRE_TROUBLES_H */
