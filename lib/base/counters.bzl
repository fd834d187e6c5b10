"""Collects the counters that C files declare with BASE_COUNTER (lib/base/counters.h)."""

def torc_counters_from_files(tag, srcs):
    """Makes the header TAG.inc, which defines the list TAG_FROM_FILES, from the statements for
    `struct tag` in `srcs`. The header changes only when such a statement does, so other edits of
    these files do not recompile the code that includes it."""
    native.genrule(
        name = tag,
        srcs = srcs,
        outs = [tag + ".inc"],
        cmd = "awk -v tag=%s -f $(location //lib/base:counters.awk) $(SRCS) >$@" % tag,
        tools = ["//lib/base:counters.awk"],
    )
