"""The console's page in a browser."""

import re

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.cluster.lib.browser import Browser
from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.waiting import wait_until


class Page(Browser):
    def emulate(self, motion="reduce", **more):
        """Without a GPU, the ring's animation takes a whole CPU."""
        super().emulate(motion=motion, **more)

    def keep_picture(self, name):
        """No check reads the pictures, and without a GPU each takes seconds."""
        if IS_LONG:
            super().keep_picture(name)

    def open(self, page):
        self.press(f"nav a[href$='/{page}']", Keys.ENTER)
        wait_until(lambda: self.run(f"return document.getElementById('{page}').checkVisibility()"), page)

    def wait_for(self, selector, pattern):
        try:
            wait_until(lambda: re.search(pattern, self.text(selector), flags=re.S), f"{selector} shows {pattern}")
        except AssertionError:
            print(self.text("body"), *self.errors(), sep="\n")
            raise

    def point_at_ring(self, x, y):
        """The ring reaches from -1 to 1."""
        ring = self.driver.find_element("id", "ring")
        self.run("arguments[0].scrollIntoView({block: 'center'})", ring)
        radius = ring.size["width"] / 2
        ActionChains(self.driver, duration=0).move_to_element_with_offset(ring, x * radius, y * radius).perform()

    def ring_moves(self):
        """Whether the ring changes between two frames in which the page takes no report."""
        return self.driver.execute_async_script(
            """const done = arguments[0], picture = () => document.getElementById("ring").toDataURL();
               const pair = () => new Promise((end) => requestAnimationFrame(() => {
                 const first = picture();
                 requestAnimationFrame(() => end(first !== picture()));
               }));
               (async () => done(await pair() && await pair() && await pair()))();"""
        )
