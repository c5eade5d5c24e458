#!/usr/bin/env python3
"""`paddock wait-ready` with host names: waiting_names.py SERVER --shell build/bin/paddock. It runs itself in namespaces."""
import sys

from shell_case import REPOSITORY, free_port, main
from waiting import Keys, WaitCase, serving

sys.path.insert(0, str(REPOSITORY / "tests/process"))
from names import replace
from partition import enter_namespaces


class HostNames(WaitCase):
    def test_it_waits_for_the_name_and_for_each_address_of_one_family_and_verifies_the_name(self):
        for path, text in (("/etc/hosts", ""), ("/etc/nsswitch.conf", "hosts: files\n"), ("/etc/host.conf", "multi on\n")):
            replace(path, text, self.directory)
        keys, port = Keys(self.directory), free_port()
        keys.issue("server", "/CN=server", hosts="DNS:zk.example")
        keys.issue("client", "/CN=client")
        first, second = (self.new_server(host, **self.tls_settings(keys, port, host)) for host in ("127.0.0.2", "127.0.0.3"))
        first.start()
        wait = ("--ca", str(keys.ca), "--cert", str(keys.store("client")), "wait-ready")
        waiting = self.spawn(*wait, f"zk.example:{port}")
        self.assert_waits(waiting, f"zk.example:{port} cannot be resolved")
        addresses = "".join(f"{address} zk.example other.example\n" for address in ("127.0.0.2", "127.0.0.3", "::1"))
        replace("/etc/hosts", addresses, self.directory)
        self.assert_waits(waiting, f"127.0.0.3:{port} is not listening.*several addresses of zk.example")
        second.start()
        self.assert_succeeds(waiting, f"zk.example:{port}")
        self.assertEqual(self.out("wait-ready", f"zk.example:{port}", *wait[:-1]), serving(f"zk.example:{port}"))
        code, _, err = self.run_shell(*wait, f"other.example:{port}")
        self.assertEqual((code, "has another name" in err), (3, True), err)


if __name__ == "__main__":
    enter_namespaces()
    main()
