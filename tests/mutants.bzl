"""The test build in which bugs can be switched on (lib/base/mutant.h). The files that have a switch are compiled again
with TORC_MUTANTS defined. All other objects are those of the plain build."""

load("//tests/sim/planted:switches.bzl", "FILES_WITH_SWITCHES")

def _with_mutants(settings, _attr):
    # -O1 saves more time in the compiler than it costs in the runs. It has false warnings that -O2 does not have.
    flags = ["-DTORC_MUTANTS", "-O1", "-Wno-maybe-uninitialized", "-Wno-format-truncation", "-Wno-format-overflow"]
    return {"//command_line_option:copt": settings["//command_line_option:copt"] + flags}

_transition = transition(
    implementation = _with_mutants,
    inputs = ["//command_line_option:copt"],
    outputs = ["//command_line_option:copt"],
)

def _parts(deps):
    return cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in deps]).linking_context.linker_inputs.to_list()

def _objects(part):
    return [file for library in part.libraries for file in library.pic_objects or []]

def _link(ctx, output_type, last_flags):
    """Links all objects of the dependencies. Bazel compiles only those that this function chooses."""
    sources = {}
    for path in FILES_WITH_SWITCHES:
        sources.setdefault(path.rpartition("/")[2][:-len(".c")] + ".pic.o", []).append(path)
    plain = {file.short_path: file for part in _parts(ctx.attr.plain) for file in _objects(part)}
    objects, flags = [], []
    for part in _parts(ctx.attr.switched):
        if part.owner.package in ctx.attr.without:
            continue
        flags += part.user_link_flags
        for file in _objects(part):
            has_switch = any([path.startswith(part.owner.package + "/") for path in sources.get(file.basename, [])])
            objects.append(file if has_switch else plain[file.short_path])
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    return cc_common.link(
        name = ctx.label.name,
        actions = ctx.actions,
        cc_toolchain = toolchain,
        feature_configuration = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain),
        compilation_outputs = cc_common.create_compilation_outputs(pic_objects = depset(objects)),
        output_type = output_type,
        user_link_flags = flags + last_flags,
    )

def _binary(ctx):
    return [DefaultInfo(executable = _link(ctx, "executable", []).executable)]

def _library(ctx):
    # Only a program that calls the code of `without` needs to have it.
    linked = _link(ctx, "dynamic_library", ["-Wl,-z,lazy"]).library_to_link
    file = linked.resolved_symlink_dynamic_library or linked.dynamic_library
    return [DefaultInfo(files = depset([file]), runfiles = ctx.runfiles([file]))]

_ATTRS = {
    "plain": attr.label_list(providers = [CcInfo]),
    "switched": attr.label_list(cfg = _transition, providers = [CcInfo]),
    "without": attr.string_list(),
    "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    "_allowlist_function_transition": attr.label(
        default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
    ),
}

_mutants_binary = rule(implementation = _binary, executable = True, fragments = ["cpp"], attrs = _ATTRS)
_mutants_library = rule(implementation = _library, fragments = ["cpp"], attrs = _ATTRS)

def mutants_binary(name, main, **arguments):
    """A program of the test build. `main` is a cc_library that has main()."""
    _mutants_binary(name = name, plain = [main], switched = [main], **arguments)

def mutants_library(name, deps, **arguments):
    """One shared object with `deps` of the test build and all that they depend on, except for the packages `without`.

    Unit tests link the cores as shared objects, so LD_PRELOAD gives them these cores instead.
    """
    _mutants_library(name = name, plain = deps, switched = deps, **arguments)
