"""Rules that make libtorc's static library, and hand it to other workspaces."""

def _archives_impl(ctx):
    archives = []
    for linker_input in ctx.attr.dep[CcInfo].linking_context.linker_inputs.to_list():
        if linker_input.owner == ctx.attr.without.label:
            continue
        for library in linker_input.libraries:
            archive = library.pic_static_library or library.static_library
            if archive:
                archives.append(archive)
    return [DefaultInfo(files = depset(archives))]

# The archives of a cc_library and of all that it depends on, with position-independent code. The archive
# of `without` is left out.
torc_archives = rule(
    implementation = _archives_impl,
    attrs = {
        "dep": attr.label(providers = [CcInfo]),
        "without": attr.label(providers = [CcInfo]),
    },
)

def _own_options_impl(settings, _attr):
    return {
        "//command_line_option:compilation_mode": "opt",
        "//command_line_option:conlyopt": settings["//command_line_option:conlyopt"] + ["-std=gnu23", "-D_GNU_SOURCE", "-w"],
    }

# Another workspace does not read torc's .bazelrc, and its own warnings are not for torc's code.
_own_options = transition(
    implementation = _own_options_impl,
    inputs = ["//command_line_option:conlyopt"],
    outputs = [
        "//command_line_option:compilation_mode",
        "//command_line_option:conlyopt",
    ],
)

def _for_workspaces_impl(ctx):
    archive = ctx.files.archive[0]
    linker_input = cc_common.create_linker_input(
        owner = ctx.label,
        user_link_flags = depset([archive.path] + ctx.attr.libraries),
        additional_inputs = depset([archive]),
    )
    return [
        DefaultInfo(files = depset([archive])),
        CcInfo(
            compilation_context = ctx.attr.header[CcInfo].compilation_context,
            linking_context = cc_common.create_linking_context(linker_inputs = depset([linker_input])),
        ),
    ]

# A C library of `header` and `archive`, with these system libraries. The archive hides torc's inner names,
# which a dependency on the library's own targets would put into the program.
torc_for_workspaces = rule(
    implementation = _for_workspaces_impl,
    attrs = {
        "archive": attr.label(allow_files = True, cfg = _own_options),
        "header": attr.label(providers = [CcInfo]),
        "libraries": attr.string_list(),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)
