"""Takes the manual's screenshots of the web console. Run it with scripts/screenshots, which provides the namespaces."""
import argparse
import base64
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from page import open_browser, why_skipped
from sample_ensemble import CONTENDED_LOCK, running

TOP = Path(__file__).resolve().parents[2]
WIDTH = 1360
# The bottom of the lowest element that matches a selector, with a margin.
BOTTOM = "return Math.ceil(Math.max(...[...document.querySelectorAll(arguments[0])].map((one) => one.getBoundingClientRect().bottom))) + 16"
# The file, the view, texts that show that it is complete, and the elements with which the image ends.
SCREENSHOTS = [
    ("console.png", "health", ["All 3 servers are healthy", "p99"], ".hour"),
    ("console-load.png", "load", ["Rate limits on this server", "digest:shop"], ".pairs"),
    ("console-tree.png", "tree/config/shop/flags", ["checkout", "Change data"], ".details"),
    ("console-lock.png", f"tree{CONTENDED_LOCK}", ["report-3", "6 children"], ".details")]


def take_screenshots(programs: Path, profile: Path, output: Path) -> None:
    # Imported here, so that main() can report a missing package.
    from selenium.webdriver.support.ui import WebDriverWait

    with open_browser(profile) as browser:
        def resize(height: int) -> None:
            browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": WIDTH, "height": height, "deviceScaleFactor": 1, "mobile": False})

        def show(view: str, texts: list[str]) -> None:
            browser.get("about:blank")
            browser.get(f"http://127.0.0.1:8080/#/{view}")
            WebDriverWait(browser, 120).until(lambda _: all(text in browser.execute_script("return document.body.innerText") for text in texts),
                                              f"the view {view} does not show {texts}")

        for name, view, texts, last in SCREENSHOTS:
            if view == "load":
                subprocess.run([programs / "paddock", "-s", "zk1:2181", "limit", "add", "/jobs", "--requests", "2", "--for", "600"], check=True)
                time.sleep(20)  # lets the limit delay some requests
            resize(1600)
            show(view, texts)
            if view == "health":  # the other servers' rates need a second poll
                WebDriverWait(browser, 120).until(lambda _: "\N{EN DASH}" not in browser.execute_script("return document.body.innerText"))
            # The explorer is as high as the window, so the window gets the image's height.
            resize(browser.execute_script(BOTTOM, last))
            (output / name).write_bytes(base64.b64decode(browser.execute_cdp_cmd("Page.captureScreenshot", {})["data"]))
            subprocess.run(["pngquant", "--nofs", "--strip", "--force", "--ext", ".png", output / name], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/screenshots", description="Retakes the manual's screenshots of the web console.")
    parser.add_argument("--minutes", type=float, default=60, help="how long the load runs first; the charts show up to an hour (default: 60)")
    parser.add_argument("--output", type=Path, default=TOP / "docs/images", metavar="DIRECTORY", help="default: docs/images")
    options = parser.parse_args()
    if subprocess.check_output(["ip", "-o", "address"]):  # a new network namespace has none
        sys.exit("screenshots: this program changes the network and the host name. Run scripts/screenshots, which gives it its own.")
    if missing := why_skipped():
        sys.exit(f"screenshots: {missing}. Run scripts/install-dependencies test.")
    if not shutil.which("pngquant"):
        sys.exit("screenshots: pngquant is missing. Install the package of that name.")
    options.output.mkdir(parents=True, exist_ok=True)
    programs = TOP / "build/bin"
    with tempfile.TemporaryDirectory() as directory, running(programs, Path(directory)):
        print(f"The load runs for {options.minutes:g} minutes.", flush=True)
        time.sleep(60 * options.minutes)
        take_screenshots(programs, Path(directory) / "browser", options.output)


if __name__ == "__main__":
    main()
