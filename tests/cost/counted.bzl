"""The test build that counts work: the same targets, compiled again with a call in each basic block."""

def _with_counts(settings, _attr):
    # -O1 compiles faster. It has other false warnings than the plain build, which checks the same files.
    flags = ["-fsanitize-coverage=trace-pc", "-O1", "-g0", "-w", "-U_FORTIFY_SOURCE"]
    return {"//command_line_option:copt": settings["//command_line_option:copt"] + flags}

_transition = transition(
    implementation = _with_counts,
    inputs = ["//command_line_option:copt"],
    outputs = ["//command_line_option:copt"],
)

def _binary(ctx):
    built = ctx.attr.binary[0][DefaultInfo].files_to_run.executable
    link = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(output = link, target_file = built, is_executable = True)
    return [DefaultInfo(executable = link, files = depset([link]), runfiles = ctx.runfiles([built]))]

counted_binary = rule(
    implementation = _binary,
    doc = "The program `binary` of that build.",
    executable = True,
    attrs = {
        "binary": attr.label(cfg = _transition, mandatory = True),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)
