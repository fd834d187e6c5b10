"""Rules that make libtorc's static library, and hand it to other workspaces."""

def _archives_impl(ctx):
    archives = []
    for linker_input in ctx.attr.dep[CcInfo].linking_context.linker_inputs.to_list():
        for library in linker_input.libraries:
            archive = library.pic_static_library or library.static_library
            if archive:
                archives.append(archive)
    return [DefaultInfo(files = depset(archives))]

# The archives of a cc_library and of all that it depends on, with position-independent code.
torc_archives = rule(
    implementation = _archives_impl,
    attrs = {"dep": attr.label(providers = [CcInfo])},
)

def _own_options_impl(settings, _attr):
    return {
        "//command_line_option:compilation_mode": "opt",
        "//command_line_option:conlyopt": settings["//command_line_option:conlyopt"] + ["-std=gnu11", "-D_GNU_SOURCE", "-w"],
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
    flags = []
    for linker_input in ctx.attr.libraries_of[0][CcInfo].linking_context.linker_inputs.to_list():
        flags += linker_input.user_link_flags
    linker_input = cc_common.create_linker_input(
        owner = ctx.label,
        user_link_flags = depset([archive.path] + flags),
        additional_inputs = depset([archive]),
    )
    return [
        DefaultInfo(files = depset([archive])),
        CcInfo(
            compilation_context = ctx.attr.header[CcInfo].compilation_context,
            linking_context = cc_common.create_linking_context(linker_inputs = depset([linker_input])),
        ),
    ]

# A C library of `header` and `archive`, with the system libraries that `libraries_of` links with. The
# archive hides torc's inner names, which a dependency on `libraries_of` itself would put into the program.
torc_for_workspaces = rule(
    implementation = _for_workspaces_impl,
    attrs = {
        "archive": attr.label(allow_files = True, cfg = _own_options),
        "header": attr.label(providers = [CcInfo]),
        "libraries_of": attr.label(providers = [CcInfo], cfg = _own_options),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)
