load("@rules_cc//cc:defs.bzl", "cc_library")

package(default_visibility = [":users"])

# libtorc must not use this module: its users would need OpenSSL.
package_group(
    name = "users",
    packages = [
        "//admin/...",
        "//admin/devcluster/...",
        "//router/driver",
        "//tests/...",
    ],
)

cc_library(
    name = "openssl",
    linkopts = [
        "-lssl",
        "-lcrypto",
    ],
    visibility = ["//tests:__subpackages__"],
)

cc_library(
    name = "pem",
    srcs = ["pem.c"],
    hdrs = [
        "pem.h",
        "text.h",
    ],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":openssl",
        "//lib/base",
        "//lib/base:text",
    ],
)

# The server's side of TLS connections.
cc_library(
    name = "tls",
    srcs = [
        "context.c",
        "context_int.h",
        "inspect.c",
        "stream.c",
    ],
    hdrs = [
        "context.h",
        "inspect.h",
        "stream.h",
    ],
    deps = [
        ":openssl",
        ":pem",
        "//lib/base",
    ],
)

# Makes CAs and certificates.
cc_library(
    name = "issue",
    srcs = ["issue.c"],
    hdrs = ["issue.h"],
    deps = [
        ":openssl",
        ":pem",
        "//lib/base",
        "//lib/base:whole_file",
    ],
)

# Reads the names, the issuer and the expiry of a certificate.
cc_library(
    name = "facts",
    srcs = ["facts.c"],
    hdrs = ["facts.h"],
    deps = [
        ":openssl",
        ":pem",
    ],
)

# A client for tools that wait until a router serves.
cc_library(
    name = "probe",
    srcs = ["probe.c"],
    hdrs = ["probe.h"],
    deps = [
        ":openssl",
        ":pem",
        "//lib/base",
    ],
)

# The client's side of TLS connections.
cc_library(
    name = "client",
    srcs = ["client.c"],
    hdrs = ["client.h"],
    deps = [
        ":openssl",
        ":pem",
        "//lib/base",
    ],
)
