#!/usr/bin/env python3
"""Replays docs/limits.md and docs/admin-port.md, each on one server with the page's settings: server_pages.py SERVER --shell PADDOCK"""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from manual.pages import code_blocks
from shell_case import REPOSITORY, main
from transcripts import COMMAND, TranscriptCase, blocks, steps


class ServerPages(TranscriptCase):
    def follow(self, name):
        self.page = REPOSITORY / "docs" / name
        settings, = (block.text for block in code_blocks(self.page) if block.language == "properties")
        server = self.start_server("configured", **dict(line.split("=", 1) for line in settings.splitlines()))
        self.environment["PADDOCK_SERVER"] = f"127.0.0.1:{server.port}"
        found = [step for _, first, block in blocks(self.page.read_text()) for step in steps(block, first, COMMAND)]
        self.assertGreater(len(found), 3)
        self.replay_commands(found)

    def test_a_soft_quota_warns_and_a_hard_one_rejects_until_it_is_raised(self):
        self.follow("limits.md")

    def test_the_words_respond_as_shown_and_only_if_they_are_allowed(self):
        self.follow("admin-port.md")


if __name__ == "__main__":
    main()
