"""An aspect that runs clang-tidy on the C files of a target. `./dev check` uses it.

Each file is one action. So Bazel checks a file again only when the file, one of its headers or the
list of checks has changed. `tidy` runs the quick checks, as `./dev test --long` does. `tidy_deep`
also runs the static analyzer, which takes ten times as long.
"""

load("@bazel_tools//tools/build_defs/cc:action_names.bzl", "C_COMPILE_ACTION_NAME")
load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def _flags(ctx, target):
    """Returns the compiler flags with which the build reads the target's files, without warnings."""
    context = target[CcInfo].compilation_context
    toolchain = find_cpp_toolchain(ctx)
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    variables = cc_common.create_compile_variables(
        feature_configuration = features,
        cc_toolchain = toolchain,
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.conlyopts,
    )
    flags = [
        flag
        for flag in cc_common.get_memory_inefficient_command_line(
            feature_configuration = features,
            action_name = C_COMPILE_ACTION_NAME,
            variables = variables,
        ) + getattr(ctx.rule.attr, "copts", [])
        if flag.startswith(("-std=", "-D", "-U", "-I")) and not flag.startswith("-D_FORTIFY_SOURCE")
    ]
    flags += ["-D" + define for define in context.defines.to_list() + context.local_defines.to_list()]
    flags += ["-I" + path for path in context.includes.to_list() + context.quote_includes.to_list()]
    for path in context.system_includes.to_list():
        flags += ["-isystem", path]
    return flags

def _tidy(ctx, target, config):
    if CcInfo not in target or not hasattr(ctx.rule.attr, "srcs"):
        return [OutputGroupInfo(tidy = depset())]
    sources = [
        file
        for source in ctx.rule.attr.srcs
        for file in source.files.to_list()
        if file.is_source and file.extension == "c"
    ]
    headers = target[CcInfo].compilation_context.headers
    local = [file for source in ctx.rule.attr.srcs for file in source.files.to_list()]
    flags = _flags(ctx, target) if sources else []
    stamps = []
    for source in sources:
        # A target may have files of the same name in several folders.
        name = source.short_path[len(ctx.label.package):].strip("/").replace("/", ".")
        stamp = ctx.actions.declare_file("%s.%s.%s" % (ctx.label.name, name, ctx.attr._stamp))
        ctx.actions.run_shell(
            inputs = depset(local + [config], transitive = [headers]),
            outputs = [stamp],
            arguments = [config.path, stamp.path, source.path] + flags,
            # Print the output only on failure, because clang-tidy always reports suppressed warnings.
            command = """
config=$1 stamp=$2 source=$3
shift 3
if ! clang-tidy --quiet --config-file="$config" "$source" -- "$@" >"$stamp" 2>"$stamp.said"; then
    cat "$stamp" "$stamp.said"
    exit 1
fi
rm -f "$stamp.said"
""",
            mnemonic = "ClangTidy",
            progress_message = "Checking %s" % source.short_path,
            use_default_shell_env = True,
        )
        stamps.append(stamp)
    return [OutputGroupInfo(tidy = depset(stamps))]

def _tidy_quick(target, ctx):
    return _tidy(ctx, target, ctx.file._config)

def _make(config, stamp):
    return aspect(
        implementation = _tidy_quick,
        attrs = {
            "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
            "_config": attr.label(default = config, allow_single_file = True),
            "_stamp": attr.string(default = stamp, values = [stamp]),
        },
        fragments = ["cpp"],
        toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
    )

tidy = _make("//tools:clang-tidy.yaml", "tidy")
tidy_deep = _make("//tools:clang-tidy-deep.yaml", "tidy_deep")
