"""Debian's Chromium, without a window. It can reach nothing but 127.0.0.1."""

import os
import shutil
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

FLAGS = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--js-flags=--max-old-space-size=256",
]


def program(name):
    found = shutil.which(name)
    assert found, f"{name} is missing: ./dev deps installs it"
    return found


class Browser:
    def __init__(self, folder):
        options = webdriver.ChromeOptions()
        options.binary_location = program("chromium")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        options.ignore_local_proxy_environment_variables()
        # As root, Chromium starts only without its sandbox.
        for flag in FLAGS + [f"--user-data-dir={folder}/profile"] + ["--no-sandbox"] * (os.geteuid() == 0):
            options.add_argument(flag)
        # Chromium puts a socket into TMPDIR, and Bazel's is too long for the name of a socket.
        environment = {"PATH": os.environ["PATH"], "HOME": str(folder)}
        self.driver = webdriver.Chrome(service=Service(program("chromedriver"), env=environment), options=options)
        self.run = self.driver.execute_script
        self.emulate()

    def emulate(self, width=1280, height=900, scheme="light", motion="no-preference", scale=1):
        features = {"prefers-color-scheme": scheme, "prefers-reduced-motion": motion}
        listed = [{"name": name, "value": value} for name, value in features.items()]
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": listed})
        metrics = {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": False}
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)

    def text(self, selector):
        """Returns the visible text of all elements that match."""
        script = "return [...document.querySelectorAll(arguments[0])].filter((e) => e.checkVisibility())"
        return self.run(script + ".map((e) => e.innerText).join('\\n')", selector)

    def press(self, selector, keys):
        self.driver.find_element("css selector", selector).send_keys(keys)

    def errors(self):
        """Returns the warnings and errors in the browser's console since the last call."""
        return [line["message"] for line in self.driver.get_log("browser") if line["level"] in ("WARNING", "SEVERE")]

    def keep_picture(self, name):
        """Bazel puts the pictures into bazel-testlogs/tests/cluster/console/browser_test/test.outputs."""
        if "TEST_UNDECLARED_OUTPUTS_DIR" in os.environ:
            self.driver.save_screenshot(str(Path(os.environ["TEST_UNDECLARED_OUTPUTS_DIR"]) / f"{name}.png"))
