"""The test build in which bugs can be switched on (lib/base/mutant.h): the same targets, compiled again
with TORC_MUTANTS defined."""

def _with_mutants(settings, _attr):
    # -O1 saves more time in the compiler than it costs in the runs. It has false warnings that -O2 does not have.
    flags = ["-DTORC_MUTANTS", "-O1", "-Wno-maybe-uninitialized", "-Wno-format-truncation", "-Wno-format-overflow"]
    return {"//command_line_option:copt": settings["//command_line_option:copt"] + flags}

_transition = transition(
    implementation = _with_mutants,
    inputs = ["//command_line_option:copt"],
    outputs = ["//command_line_option:copt"],
)

def _binary(ctx):
    built = ctx.attr.binary[0][DefaultInfo].files_to_run.executable
    link = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(output = link, target_file = built, is_executable = True)
    return [DefaultInfo(executable = link, files = depset([link]), runfiles = ctx.runfiles([built]))]

mutants_binary = rule(
    implementation = _binary,
    doc = "The program `binary` of the test build.",
    executable = True,
    attrs = {
        "binary": attr.label(cfg = _transition, mandatory = True),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)

def _library(ctx):
    merged = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps])
    objects, flags = [], []
    for part in merged.linking_context.linker_inputs.to_list():
        if part.owner.package not in ctx.attr.without:
            flags += part.user_link_flags
            for library in part.libraries:
                objects += library.pic_objects or []
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    linked = cc_common.link(
        name = ctx.label.name,
        actions = ctx.actions,
        cc_toolchain = toolchain,
        feature_configuration = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain),
        compilation_outputs = cc_common.create_compilation_outputs(pic_objects = depset(objects)),
        output_type = "dynamic_library",
        # Only a program that calls the code of `without` needs to have it.
        user_link_flags = flags + ["-Wl,-z,lazy"],
    ).library_to_link
    file = linked.resolved_symlink_dynamic_library or linked.dynamic_library
    return [DefaultInfo(files = depset([file]), runfiles = ctx.runfiles([file]))]

mutants_library = rule(
    implementation = _library,
    doc = """One shared object with `deps` of the test build and all that they depend on, except for the packages `without`.
    Unit tests link the cores as shared objects, so LD_PRELOAD gives them these cores instead.""",
    fragments = ["cpp"],
    attrs = {
        "deps": attr.label_list(cfg = _transition, providers = [CcInfo]),
        "without": attr.string_list(),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)
