#!/usr/bin/env python3
"""ClickHouse Keeper's extensions in an ensemble with Apache ZooKeeper, which lacks them.

  keeper_extensions.py SERVER [--apache apache-3.9.5] [--directory DIR] [test names]
"""
import mixed
from harness.keeper import (
    ALL_FLAGS,
    ENABLED,
    EPHEMERAL,
    READ_FLAGS,
    Error,
    KeeperSession,
    OrdinarySession,
    check_not_exists,
    check_stat,
    create,
    create_if_not_exists,
    exists,
    get,
    list_recursive,
    list_with_data,
    multi,
    multi_read,
    remove_recursive,
    set_data,
    try_remove,
)
from harness.wire import Closed
from mixed import MixedCase

PADDOCK, APACHE, OTHER_PADDOCK = 3, 2, 1


class KeeperExtensions(MixedCase):
    def connect(self, number, flags, kind=KeeperSession):
        session = kind(self.ensemble[number].address)
        self.addCleanup(session.close)
        if flags:
            self.assertEqual(session.flags, flags)
            self.assertIn(f"remove_recursive\t{int(flags == ALL_FLAGS)}", self.ensemble[number].words("ftfl"))
        return session

    def write_everything(self, session, top):
        """Includes the writes without effect, whose entries name nodes that do not exist."""
        session.build(create_if_not_exists(top), create_if_not_exists(top), check_not_exists(f"{top}/none/deeper"),
                      check_stat(top, numChildren=0), try_remove(f"{top}/none/deeper"), remove_recursive(f"{top}/none/deeper"),
                      multi(*(create_if_not_exists(f"{top}/{name}") for name in ("a", "a/b", "a/b/c", "a", "leaf", "kept"))),
                      create_if_not_exists(f"{top}/a/mine", flags=EPHEMERAL), try_remove(f"{top}/a"), try_remove(f"{top}/leaf"),
                      multi(remove_recursive(f"{top}/a/b"), check_not_exists(f"{top}/a/b"), create(f"{top}/a/b")),
                      remove_recursive(f"{top}/a"))
        self.assertEqual(session.pipeline(check_not_exists(top), remove_recursive(top, 1),
                                          multi(remove_recursive(top), check_stat(top), try_remove(top)), list_recursive(top)),
                         [Error.NODE_EXISTS, Error.NOT_EMPTY, [Error.ROLLED_BACK, Error.NO_NODE, Error.NOT_TRIED], [f"{top}/kept"]])

    def agreed_tree(self):
        """Servers report the digest of every 128th transaction."""
        self.connect(OTHER_PADDOCK, None, OrdinarySession).build(*[set_data("/", b"")] * 128)
        return self.check_agreement(self.ensemble)

    def test_apache_applies_the_new_writes_and_as_leader_withdraws_their_flags(self):
        ensemble = self.make_mixed("pap", ENABLED)
        ensemble.make_lead(PADDOCK)
        for number in (PADDOCK, OTHER_PADDOCK):
            self.write_everything(self.connect(number, ALL_FLAGS), f"/through-{number}")
        self.agreed_tree()
        ensemble.kill(APACHE)
        ensemble.start(APACHE)  # replays them from its own log
        self.agreed_tree()

        believer = self.connect(OTHER_PADDOCK, ALL_FLAGS)
        ensemble.make_lead(APACHE)
        with self.assertRaises(Closed):
            believer.do(exists("/"))

        reader = self.connect(OTHER_PADDOCK, READ_FLAGS)
        reader.build(create("/plain", b"value"), multi(create("/plain/a", b"1")))
        missing, listing = reader.do(multi_read(get("/none"), list_with_data("/plain")))
        self.assertEqual((missing, listing.names, listing.values), (Error.NO_NODE, ["a"], [b"1"]))
        for write in (check_not_exists("/new"), create_if_not_exists("/new"), remove_recursive("/plain"), check_stat("/plain"),
                      try_remove("/plain/a")):
            for request in (write, multi(create("/new"), write)):
                self.assertEqual(self.connect(OTHER_PADDOCK, READ_FLAGS).do(request), Error.UNIMPLEMENTED, request)
        tree = self.agreed_tree()
        self.assertEqual(("/new" in tree, "/plain/a" in tree), (False, True))

        ensemble.make_lead(PADDOCK)
        self.write_everything(self.connect(OTHER_PADDOCK, ALL_FLAGS), "/afterwards")
        self.agreed_tree()

    def test_a_new_write_in_flight_is_not_submitted_again_to_apache(self):
        ensemble = self.make_mixed("pap", ENABLED)
        ensemble.make_lead(PADDOCK)
        believer, ordinary = self.connect(OTHER_PADDOCK, ALL_FLAGS), self.connect(OTHER_PADDOCK, None, OrdinarySession)
        ensemble.wait_equal()
        ensemble.wait_for("equal logs", lambda: len({member.srvr("Zxid") for member in ensemble}) == 1)
        ensemble[PADDOCK].pause()
        believer.send(create_if_not_exists("/alone"), multi(create_if_not_exists("/in-a-multi")), create("/later"))
        ordinary.send(create("/ordinary"))
        ensemble.wait_for("requests in flight", lambda: int(ensemble[OTHER_PADDOCK].srvr("Outstanding")) >= 4)
        ensemble.kill(PADDOCK)
        self.assertEqual(ensemble.wait_leader(), APACHE)
        self.assertRaises(Closed, believer.result)
        try:
            self.assertEqual(ordinary.result(), "/ordinary")
        except Closed:  # only after a slow election
            ensemble[OTHER_PADDOCK].wait_logged("event=failover_closed.*(no leader|timeout)")
        ensemble.start()
        tree = self.agreed_tree()
        self.assertEqual({"/alone", "/in-a-multi", "/later"} & set(tree), set())


if __name__ == "__main__":
    mixed.main()
