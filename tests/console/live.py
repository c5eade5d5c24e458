#!/usr/bin/env python3
"""The web console in Chromium while the data changes: views that refresh, the explorer, the search, and the idle limit.

  live.py SERVER [--directory DIR] [--pictures DIR] [test names]

Ends with 77 if there is no Chromium. scripts/bench-console measures what a search costs a writer.
"""
import contextlib
import itertools
import re
import subprocess
import sys
import uuid
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import cases
from harness.console import create_all
from harness.discovery import instance
from harness.ensemble import Ensemble
from harness.keys import Keys as Certificates
from harness.servers import free_port
from harness.tls import TlsSession
from kazoo.security import make_digest_acl
from page import BrowserCase, main

with contextlib.suppress(ImportError):  # main() reports it
    from selenium.webdriver.common.by import By
    from selenium.webdriver.common.keys import Keys

# Records the page's requests as [time, URL].
RECORDER = """
window.requests = [];
const plainFetch = fetch;
window.fetch = (url, options) => (requests.push([performance.now(), url]), plainFetch(url, options));
window.EventSource = class extends EventSource {
  constructor(url) { super(url); requests.push([performance.now(), url]); }
};
"""
ROWS = "return [...document.querySelectorAll('[role=treeitem]')].map((row) => row.dataset.key)"


class Live(BrowserCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": RECORDER})

    def script(self, source, *arguments):
        return self.browser.execute_script(source, *arguments)

    def find(self, selector):
        return self.wait(selector, lambda: self.browser.find_elements(By.CSS_SELECTOR, selector))[0]

    def requests(self, part=""):
        return [url for _, url in self.script("return requests") if part in url]

    def wait_refreshes(self, number=2):
        """Waits until the node's view has shown so many new values of its child `tick`."""
        for _ in range(number):
            size = self.writer.exists(self.tick).dataLength + 1
            self.writer.set(self.tick, b"x" * size)
            self.wait("a refresh", lambda size=size: re.search(rf"tick\s+{size}\sB", self.text(".children")))

    def start_with_ticks(self, path, data=b""):
        self.writer = self.client(self.start())
        self.writer.create(path, data)
        self.tick = self.writer.create(f"{path}/tick")
        return self.writer

    def search(self, text):
        field = self.find(".find input")
        field.clear()
        field.send_keys(text, Keys.ENTER)
        self.wait_text(f"for “{text}”", ".results", 180)
        return self.script("return [...document.querySelectorAll('.matches li')].map((row) => row.dataset.key)")

    def log_in(self, user):
        self.click("Log in")
        name, password = self.browser.find_elements(By.CSS_SELECTOR, "dialog input")
        name.send_keys(user)
        password.send_keys("pw", Keys.ENTER)
        self.wait_text(user, "#account")

    def start_worker(self, server, name):
        """Runs the tutorial's command, and returns when it is a contender. The leader prints its fencing token."""
        worker = subprocess.Popen([Path(cases.options.server).with_name("paddock"), "-s", f"127.0.0.1:{server.port}", "elect", "scheduler", "--id", name,
                                   "--", "sh", "-c", "echo $PADDOCK_FENCE; exec sleep 600"], stdout=subprocess.PIPE, text=True)
        self.enterContext(worker)
        self.addCleanup(worker.terminate)
        self.wait(f"{name} contends", lambda: f'"{name}"' in subprocess.run(
            [worker.args[0], "-s", f"127.0.0.1:{server.port}", "-o", "json", "holders", "scheduler"], capture_output=True, text=True, check=False).stdout)
        return worker

    def test_a_new_election_and_its_handovers_appear_without_a_reload(self):
        server = self.start()
        self.open("#/locks")
        self.wait_text("None found")
        first, second, third = (self.start_worker(server, f"worker-{letter}") for letter in "abc")
        self.wait("the holder and two waiters", lambda: re.search(r"/elections/scheduler\s.*worker-a\s+\d+\ss\s+2$", self.text(".held"), re.DOTALL))
        self.assert_accessible("locks")
        first.terminate()
        self.wait("the next holder", lambda: re.search(r"worker-b\s+\d+\ss\s+1$", self.text(".held")))
        self.click("/elections/scheduler")
        self.wait_text("worker-b", "tr.holder")
        self.assertEqual(self.text("tr.holder td[data-label='Fencing token']"), second.stdout.readline().strip())
        self.assert_accessible("election")
        second.terminate()
        self.wait_text("worker-c", "tr.holder")
        self.assertEqual(self.text("tr.holder td[data-label='Fencing token']"), third.stdout.readline().strip())
        self.assertNotIn("worker-b", self.text())

    def test_locks_says_when_its_crawl_is_cut_off_and_repeats_it_every_ten_seconds(self):
        client = self.client(self.start())
        create_all(client, ["/jobs", *(f"/jobs/{number}" for number in range(21_000))])
        self.open("#/locks")
        self.wait_text("Not searched completely: /jobs.")
        # Each crawl lists a root that has changed. Nothing else does in this view.
        for name in ("a", "b"):
            client.Lock(f"/{name}", f"holder-{name}").acquire()
            self.wait_text(f"holder-{name}")
        crawls = [at for at, url in self.script("return requests") if "children?path=%2F&" in url]
        self.assertEqual(len(crawls), 3)
        self.assertGreaterEqual(min(later - earlier for earlier, later in itertools.pairwise(crawls)), 10_000)

    def test_locks_finds_held_locks_among_10000_names_beside_a_tree_that_is_too_large(self):
        client = self.client(self.start())
        create_all(client, ["/locks", "/locks/orders", *(f"/locks/orders/{number}" for number in range(10_000))])
        create_all(client, ["/tables", *(f"/tables/{number}{child}" for number in range(500) for child in ("", "/log"))])
        for number in (17, 777, 9999):
            client.Lock(f"/locks/orders/{number}", f"worker-{number}").acquire()
        self.open("#/locks")
        self.wait_text("3 found")
        self.assertEqual(re.findall(r"worker-\d+", self.text(".held")), ["worker-17", "worker-777", "worker-9999"])
        self.assertIn("Not searched completely: /tables.", self.text())
        # The first page, and all the rest.
        self.assertEqual(len(self.requests("children?path=%2Flocks%2Forders&")), 2)
        self.assert_accessible("cut-off")

    def test_locks_mistakes_neither_block_numbers_nor_uuids_for_recipes(self):
        client = self.client(self.start())
        client.create(f"/clickhouse/tables/{uuid.uuid4()}/block_numbers/all/block-", ephemeral=True, sequence=True, makepath=True)
        client.create("/clickhouse/events/temp/abandonable_lock-", ephemeral=True, sequence=True, makepath=True)
        client.create(f"/clickhouse/sessions/{uuid.uuid4()}", b'{"version": 1}', ephemeral=True, makepath=True)
        client.create("/old/zlock-", b"old", ephemeral=True, sequence=True, makepath=True)
        client.Lock(f"/orders/{uuid.uuid4()}", "worker").acquire()
        for name, length in (("short", 1), ("long", 5000)):
            client.create(f"/services/{name}/{uuid.uuid4()}", instance(name, 1, payload={"note": "x" * length}), makepath=True)
        self.open("#/locks")
        self.wait_text("found in")
        self.assertEqual(re.findall(r"(?m)^/\w+", self.text("main")), ["/old", "/orders", "/services", "/services"])

    def test_server_ids_above_2_to_the_53_are_exact(self):
        ids = [256, 2**53 + 1, 2**63 - 2]
        ensemble = Ensemble(self.directory, [cases.options.server] * 3, {"extendedTypesEnabled": "false"}, ids=ids)
        self.addCleanup(ensemble.kill)
        ensemble[ids[1]].settings.update({"admin.enableServer": "true", "admin.serverPort": self.port})
        ensemble.start()
        for number in ids:
            self.client(ensemble[number]).create("/lock/lock-", str(number).encode(), ephemeral=True, sequence=True, makepath=True)
        self.open("#/tree/lock")
        self.wait_text(f"Server {ids[1]} on", "#place")
        self.wait("the servers of the sessions", lambda: re.findall(r"began on server (\d+)", self.text(".recipe")) == [str(number) for number in ids])
        self.click("Events")
        self.wait("the events of all", lambda: all(f"Server {number} has started" in self.text(".events") for number in ids))
        self.assertIn(f"Reported by servers {', '.join(map(str, ids))}.", self.text("main"))

    def test_nodes_appear_change_and_vanish_and_children_are_listed_only_after_a_change(self):
        client = self.start_with_ticks("/app", b"one")
        self.open("#/tree/app")
        self.wait_text("one", "pre.data")
        self.wait_refreshes(1)
        listings = self.requests("api/children")
        client.set("/app", b"two")
        self.wait_text("two", "pre.data")
        self.wait_refreshes()
        self.assertEqual(self.requests("api/children"), listings)
        client.create("/app/<b>new")
        for selector in (".children", "[role=tree]"):
            self.wait_text("<b>new", selector)
        client.delete("/app", recursive=True)
        self.wait_text("This node does not exist.")
        self.wait("a tree without the node", lambda: self.script(ROWS) == ["/", "/zookeeper"])

    def test_a_refresh_keeps_focus_selection_scrolling_and_typed_text(self):
        client = self.start_with_ticks("/app", "\n".join(f"line {number}" for number in range(200)).encode())
        create_all(client, [f"/app/node-{number:02}" for number in range(90)])
        self.open("#/tree/app")
        self.wait_text("node-89", "[role=tree]")
        self.find(".details input").send_keys("half a na")
        self.script("""
            document.querySelector('.children li:nth-child(5) a').focus();
            getSelection().selectAllChildren(document.querySelector('.children li:nth-child(7) a'));
            document.querySelector('pre.data').scrollTop = 300;
            document.querySelector('.pane').scrollTop = 400;
            scrollTo(0, 200);""")
        state = """return [document.activeElement.innerText, String(getSelection()), document.querySelector('pre.data').scrollTop,
                           document.querySelector('.pane').scrollTop, scrollY, document.querySelector('.details input').value]"""
        client.create("/app/node-99")
        client.delete("/app/node-80")
        self.wait_refreshes()
        self.assertEqual(self.script(state), ["node-04", "node-06", 300, 400, 200, "half a na"])
        client.create("/app/first")
        self.wait_text("first", ".children")
        self.assertEqual(self.script(state)[:2], ["node-04", "node-06"])

    def test_an_edit_saves_against_the_version_at_which_it_began(self):
        client = self.start_with_ticks("/app", b"one")
        self.open("#/tree/app")
        self.click("Change data")
        self.find("dialog textarea").send_keys(" edited")
        client.set("/app", b"two")
        self.wait_text("two", "pre.data")
        self.click("Save")
        self.wait_text("The node has changed since it was shown.", "dialog")
        self.assertEqual(client.get("/app")[0], b"two")
        self.click("Cancel")
        self.click("Change data")
        self.find("dialog textarea").send_keys(" edited")
        self.click("Save")
        self.wait("the edit", lambda: client.get("/app")[0] == b"two edited")

    def test_an_edit_spares_a_node_that_was_deleted_and_created_again(self):
        client = self.client(self.start())
        client.create("/app", b"old")
        self.open("#/tree/app")
        for number, (action, confirm) in enumerate((("Change data", "Save"), ("Edit the ACL", "Save the ACL"), ("Delete", "Delete"))):
            self.click(action)
            client.delete("/app")
            client.create("/app", f"new-{number}".encode())
            stat = client.exists("/app")
            self.click(confirm, "dialog button")
            self.wait("an answer", lambda: self.text("dialog [role=alert]") or not self.find("dialog").is_displayed())
            self.assertEqual(client.exists("/app"), stat, action)
            self.assertIn("The node has changed since it was shown.", self.text("dialog"))
            self.click("Cancel")
            self.wait_text(f"new-{number}", "pre.data")

    def test_a_value_that_resembles_a_service_instance_does_not_break_the_view(self):
        self.client(self.start()).create("/app/one", b'{"name": "a", "id": {"toString": 0}, "address": "b"}', makepath=True)
        self.open("#/tree/app")
        self.wait_text("one", ".children", 20)

    def test_a_server_without_a_quorum_does_not_call_its_data_live(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        ensemble[1].settings.update({"admin.enableServer": "true", "admin.serverPort": self.port, "readonlymode.enabled": "true"})
        ensemble.start()
        self.client(ensemble[1]).create("/app", b"one")
        for number in (2, 3):
            ensemble.kill(number)
        self.open()
        self.wait_text("read-only", "#place")
        self.script("location.hash = '#/tree/app'")
        self.wait_text("one", "pre.data")
        self.wait_text("this server has no quorum", "#connection", 20)
        self.assertEqual(self.text("#freshness"), "Outdated")
        ensemble[2].start()
        self.wait("no notice", lambda: (self.text("#connection"), self.text("#freshness")) == ("", "Live"))

    def test_health_keeps_the_time_of_its_values_when_the_tab_returns(self):
        server = self.start()
        self.open()
        self.wait_text("Servers", "main")
        server.kill()
        self.wait_text("has not responded since", "h1")
        headline = self.text("h1")
        self.script("document.dispatchEvent(new Event('visibilitychange'))")
        self.browser.execute_async_script("setTimeout(arguments[0], 6000)")  # longer than the silence that the page tolerates
        self.assertEqual(self.text("h1"), headline)

    def test_with_isolation_a_local_page_sees_no_user_names_or_etcd_keys(self):
        server = self.start({"paddock.isolation": "true", "paddock.console.tree": "true", "paddock.etcd.port": free_port()})
        client = self.client(server)
        client.add_auth("digest", "web-user:pw")
        client.create("/web", acl=[make_digest_acl("web-user", "pw", all=True)])
        self.open("#/etcd")
        self.wait_text("Key names are hidden", seconds=20)
        self.click("Sessions")
        self.wait_text("127.0.0.1", ".sessions")
        self.assertNotIn("web-user", self.text())
        self.assertIn("(hidden)", self.text(".sessions"))

    def test_a_view_says_that_it_is_outdated_until_the_server_is_back(self):
        server = self.start()
        self.client(server).create("/app", b"one")
        self.open("#/tree/app")
        self.wait_text("one", "pre.data")
        self.wait_text("Live", "#freshness")
        server.kill()
        self.wait_text("This view is outdated", "#connection")
        self.assertEqual((self.text("pre.data"), self.text("#freshness")), ("one", "Outdated"))
        self.assert_accessible("outdated")
        self.client(server.start()).set("/app", b"two")
        self.wait_text("two", "pre.data")
        self.wait("no notice", lambda: (self.text("#connection"), self.text("#freshness")) == ("", "Live"))

    def test_a_refresh_is_no_activity_and_opens_no_session_for_an_idle_user(self):
        client = self.start_with_ticks("/app", b"one")
        self.open("#/tree/app")
        self.wait_refreshes()
        self.script("requests.length = 0")
        self.wait_refreshes()
        self.assertEqual([url for url in self.requests() if "refresh=1" not in url], [])
        self.script("const now = Date.now; Date.now = () => now() + 300000")
        self.wait_text("five idle minutes", "#connection")
        self.picture("paused")
        self.script("requests.length = 0")
        client.set("/app", b"two")
        self.browser.execute_async_script("setTimeout(arguments[0], 4500)")  # two periods, in which nothing may happen
        self.assertEqual(self.requests("api/"), [])
        self.click("Resume")
        self.wait_text("two", "pre.data")
        self.assertNotIn("refresh=1", self.requests("api/")[0])

    def test_a_hidden_tab_asks_for_nothing(self):
        client = self.client(self.start({"paddock.etcd.port": free_port()}))
        client.Lock("/locks/printer", "worker").acquire()
        first = self.browser.current_window_handle
        views = {"tree/locks/printer": "worker", "locks": "worker", "sessions": "127.0.0.1", "services": "No services", "events": "of the last",
                 "load": "Subtrees", "etcd": "Revision", "health": "Servers"}
        tabs = []
        for view, text in views.items():
            self.browser.switch_to.new_window("tab")
            tabs.append(self.browser.current_window_handle)
            self.browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": RECORDER})
            self.open(f"#/{view}")
            self.wait_text(text, "main")
            self.script("window.changes = []; document.addEventListener('visibilitychange', () => changes.push(performance.now()), true)")
        self.browser.switch_to.window(first)
        self.browser.execute_async_script("setTimeout(arguments[0], 11000)")  # longer than the longest period
        for view, tab in zip(views, tabs):
            self.browser.switch_to.window(tab)
            self.wait("requests after the return", lambda: self.script("return !document.hidden && requests.at(-1)[0] >= changes.at(-1)"))
            changes, requests = self.script("return [changes, requests]")
            self.browser.close()
            self.browser.switch_to.window(first)
            for hidden, shown in zip(changes[::2], changes[1::2]):
                self.assertEqual([url for at, url in requests if hidden < at < shown], [], view)

    def test_the_tree_works_by_keyboard(self):
        create_all(self.client(self.start()), ["/app", "/app/config", "/app/config/db", "/app/queue", "/web"])
        self.open("#/tree")
        self.wait_text("web", "[role=tree]")
        self.find(".find select").send_keys(Keys.TAB)

        def press(key, focused, rows=None):
            self.browser.switch_to.active_element.send_keys(key)
            self.wait(f"the focus on {focused}", lambda: self.script("return document.activeElement.dataset.key") == focused)
            if rows:
                self.wait(f"{rows} rows", lambda: len(self.script(ROWS)) == rows)
        press(Keys.DOWN, "/app", 4)
        press(Keys.RIGHT, "/app", 6)
        press(Keys.RIGHT, "/app/config")
        press(Keys.ENTER, "/app/config", 7)
        self.wait_text("/app/config", "h1")
        self.assertEqual(self.text("[aria-selected=true] .name"), "config")
        press("w", "/web")
        press(Keys.UP, "/app/queue")
        press(Keys.LEFT, "/app")
        press(Keys.LEFT, "/app", 4)
        press(Keys.END, "/zookeeper")
        press(Keys.HOME, "/")

    def test_a_search_covers_100000_nodes_once_and_says_when_it_is_cut_off(self):
        client = self.client(self.start())
        create_all(client, ["/many", *(f"/many/item-{number:06}" for number in range(100_000))])
        needles = ["/many/item-000007/a/Needle", "/many/item-099999/<i>needle"]
        for path in [*needles, "/other/needle"]:
            client.create(path, makepath=True)
        self.open("#/tree/many")
        self.wait_text("100 of 100,000. Show more", "[role=tree]")
        self.assert_accessible("many")
        self.click("100 of 100,000. Show more", ".rest")
        self.wait_text("500 of 100,000. Search for others", "[role=tree]")
        self.assertEqual(sorted(self.search("NEEDLE")), needles)
        self.assertIn("in 100,003 nodes below /many", self.text(".results"))
        self.assertEqual(self.text(".results .notice"), "")
        self.assert_accessible("search")
        steps = self.requests("listings")
        self.find(".matches li[data-key*='099999'] a").click()
        self.wait_text("<i>needle", "h1")
        client.set(needles[1], b"changed")
        self.wait_text("changed", "pre.data")
        self.assertEqual(self.requests("listings"), steps)
        self.assertEqual(len(self.search("item")), 200)
        self.assertIn("Cut off after 200 matches", self.text(".results"))
        self.click("Back to the tree")
        self.wait_text("<i>needle", "[aria-selected=true]")

    def test_with_isolation_the_console_shows_only_what_its_session_may_read(self):
        server = self.start({"paddock.isolation": "true", "paddock.console.tree": "true"})
        client = self.client(server)
        for user in ("shop", "web"):
            client.add_auth("digest", f"{user}:pw")
            client.create(f"/{user}", acl=[make_digest_acl(user, "pw", all=True)])
            client.Lock(f"/{user}/{user}-secret", f"{user}-secret-holder").acquire()
        self.open("#/tree/web/web-secret")
        self.wait_text("does not permit this")
        self.log_in("shop")
        self.click("Locks")
        self.wait_text("1 found")
        self.assertRegex(self.text(), "(?s)shop-secret-holder.*may not read are left out")
        self.assertNotIn("web-secret", self.text())
        self.click("Load")
        self.wait("the load of both applications", lambda: [client.exists(f"/{user}/{user}-secret") for user in ("shop", "web") * 50] and
                  all(text in self.text(".pairs") for text in ("/shop/shop-secret", "(hidden)")))
        self.assertNotIn("web-secret", self.text())
        self.click("Tree")
        self.wait("a closed node", lambda: "no access" in self.text("[data-key='/web'][role=treeitem]"))
        self.assertEqual(self.search("secret"), ["/shop/shop-secret"])
        self.assertIn("Not searched: the children of 1 node", self.text(".results"))
        self.click("Back to the tree")

        # The page drops its contents when the top-level node closes, although no stat below it changes.
        self.script("location.hash = '#/tree/shop/shop-secret'")
        self.wait_text("shop-secret-holder")
        client.set_acls("/shop", [make_digest_acl("web", "pw", all=True)])
        self.wait("nothing of the lock", lambda: not re.search("shop-secret-holder|__lock__", self.text()))
        self.assertEqual(self.script(ROWS), ["/", "/shop", "/web", "/zookeeper"])

        self.click("Log out")
        self.log_in("web")
        self.script("location.hash = '#/tree/'")
        self.wait("the scope", lambda: self.find(".find select").get_property("value") == "/")
        self.assertEqual(len(self.search("secret")), 2)
        self.click("Log out")
        self.wait("no result of the former user", lambda: "Log in" in self.text() and "secret" not in self.text())

    def test_health_tells_servers_on_one_host_apart_and_shows_their_resources(self):
        ensemble = Ensemble(self.directory, [cases.options.server] * 3)
        self.addCleanup(ensemble.kill)
        ensemble[1].settings.update({"admin.enableServer": "true", "admin.serverPort": self.port})
        ensemble[2].settings["paddock.maxMemoryMiB"] = 512
        ensemble.start()
        create_all(self.client(ensemble[1]), [f"/{number}" for number in range(1000)])
        self.open()
        self.wait("all nodes on all servers", lambda: len(re.findall(r"\s1,00\d\s", self.text(".servers"))) == 3)
        for member in ensemble:
            self.assertRegex(self.text(f".servers tr[data-key='{member.number}']"), rf"(?s)^{member.number} \S+:{member.port}\s.*iB free")
        self.assertRegex(self.text("tr[data-key='2'] [data-label=Memory]"), r"^[\d.]+\sMiB\s+of 512\sMiB$")
        self.assertRegex(self.text("tr[data-key='3'] [data-label=Memory]"), r"^[\d.]+\sMiB\s")
        self.find(".chart path.main[d*=L]")
        self.assertRegex(self.text(".hour h2"), r"The last \d+ (seconds|minutes)")
        self.assertGreater(self.script("const line = document.querySelector('path.main'); return line.getBBox().width / line.parentNode.clientWidth"), 0.8)
        self.assert_accessible("health")

    def test_sessions_show_their_certificates(self):
        keys = Certificates(self.directory / "keys", "Example Corporation Issuing CA 2027")
        for name in ("server", "shop"):
            keys.issue(name, f"/O=Example, Inc./CN={name}")
        secure = ("127.0.0.1", free_port())
        self.client(self.start({"secureClientPort": secure[1], "secureClientPortAddress": secure[0], "paddock.console.tree": "true",
                                "ssl.keyStore.location": keys.store("server"), "ssl.trustStore.location": keys.ca}))
        self.open("#/sessions")
        self.wait_text("1 session")
        self.addCleanup(TlsSession(secure, keys.context("shop")).close)
        self.wait_text("Example Corporation Issuing CA 2027")
        self.assert_accessible("certificates")


if __name__ == "__main__":
    main()
