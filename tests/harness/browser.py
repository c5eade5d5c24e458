"""Starts a headless Chromium for the tests of the web console and of the manual's site."""
import os
import shutil

try:
    from selenium import webdriver
except ImportError:
    webdriver = None

FLAGS = ("--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--hide-scrollbars", "--lang=en-US")


def why_skipped():
    if webdriver is None:
        return "the Python module selenium is missing"
    missing = [program for program in ("chromium", "chromedriver") if not shutil.which(program)]
    return f"{missing[0]} is missing" if missing else None


def open_browser(directory, *flags):
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in (*FLAGS, *flags, f"--user-data-dir={directory}", *(["--no-sandbox"] if os.geteuid() == 0 else [])):
        options.add_argument(flag)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    service = webdriver.chrome.service.Service(shutil.which("chromedriver"))
    return webdriver.Chrome(options=options, service=service)
