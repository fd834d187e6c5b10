#!/usr/bin/python3
"""An ordinary user unpacks the archive on minimal Debian systems, and types the README's example."""

import re
import shutil
from pathlib import Path

import systems
from tests.cluster.install.packages import packaged
from tests.cluster.install.packages.packaged import ROOT, run

NOBODY = 65534

# The system has a few of the same libraries for its own programs, so ldd must show that none of those is used.
SESSION = r"""
tar -xf torc-*.tar.gz
mv torc-*/ 'any place'
ldd 'any place'/{bin/*,lib/libtorc.so} | grep -F '=>' >libraries
[[ -z $(grep -vE 'any place|^\slib(c|m|pthread|resolv)\.so' libraries) ]]
mkdir links
ln -s "$PWD/any place/bin/torc-admin" links
PATH=$PWD/links:$PATH
EXAMPLE
torc-admin dev down

torc-admin cluster new prod --hosts 127.0.0.1
'any place/bin/torc-setup' --dir machine --nodes 3 --memory 2GiB <prod/invite
torc-admin init --profile prod --yes
export LD_LIBRARY_PATH='any place/lib'
for _ in {1..60}; do ! ./program prod/cluster.yaml prod/router.key || break; sleep 1; done
export REDISCLI_AUTH=$(<prod/password)
for _ in {1..60}; do [[ $(redis-cli --tls --cacert prod/ca.crt -p 7379 GET from) != C ]] || exit 0; sleep 1; done
exit 1
"""


def check_documents(top):
    """Each library has a licence, and the stated version of glibc is the newest that a file asks for."""
    index = dict(line.split()[:2] for line in (top / "licences/INDEX").read_text().splitlines())
    assert "libzmq.so.5" in index and set(index) == {path.name for path in top.glob("lib/torc/*")}, index
    assert all((top / "licences" / name).read_bytes() for name in [*index.values(), "torc", "common-licenses/GPL-3"])
    asked = run("readelf", "--version-info", *top.glob("bin/*"), *top.glob("lib/torc/*"))
    minor = max(map(int, re.findall(r"Name: GLIBC_2\.(\d+)", asked)))
    assert top.name.endswith(f"-glibc2.{minor}") and f"glibc 2.{minor} " in (top / "README").read_text(), minor


def serves_without_root(folder):
    archive = Path(run(ROOT / "packaging/archive.sh", ROOT, ROOT, folder / "new folder", umask=0o077).strip())
    print(archive.name, "has", archive.stat().st_size >> 20, "MiB")
    run("tar", "-xf", archive, cwd=folder)
    top = folder / archive.name.removesuffix(".tar.gz")
    check_documents(top)
    flags = run("pkg-config", "--cflags", "--libs", "torc", env={"PKG_CONFIG_LIBDIR": str(top / "lib/pkgconfig")})
    for release in systems.RELEASES[systems.RELEASES.index(systems.own_release()):]:
        root = systems.make(release, folder / release, "--include=redis-tools")
        home = root / "srv"
        shutil.chown(home, NOBODY)
        shutil.copy(archive, home)
        run("cc", packaged.PROGRAM, "-o", home / "program", *flags.split())
        with systems.private_network():
            run(*systems.confined(root, NOBODY, ["--bind", home, "/srv", "--chdir", "/srv"]),
                "bash", "-euxo", "pipefail", "-c", SESSION.replace("EXAMPLE", "\n".join(systems.readme_example())))
        print("it serves on Debian", release)
        shutil.rmtree(root)


systems.begin("bwrap", "patchelf")
packaged.run_cases(serves_without_root)
