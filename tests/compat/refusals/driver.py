"""Runs the commands of refusals.py with kazoo."""
import sys

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.security import ACL, ANYONE_ID_UNSAFE, CREATOR_ALL_ACL, Permissions


class Driver:
    def connect(self, address, *_):
        self.seen = []
        self.zk = KazooClient(address, timeout=40)
        self.zk.start_async()

    def close(self, *_):
        self.zk.stop()
        self.zk.close()

    def events(self, *_):
        return sum(event.type == "CREATED" for event in self.seen)

    def auth(self, credential, *_):
        self.zk.add_auth_async("digest", credential).wait()

    def exists(self, path, watch, *_):
        if self.zk.exists(path, self.seen.append if watch else None) is None:
            raise exceptions.NoNodeError

    def delete(self, path, *_):
        self.zk.delete(path)

    def children(self, path, *_):
        self.zk.get_children(path)

    @staticmethod
    def acl(entries):
        return [ACL(Permissions.ALL - number, ANYONE_ID_UNSAFE) for number in range(entries)] or CREATOR_ALL_ACL

    def create(self, path, size, flags, acl_entries, _):
        self.zk.create(path, bytes(size), self.acl(acl_entries), ephemeral=bool(flags & 1), sequence=bool(flags & 2))

    def multi(self, path, size, flags, acl_entries, count):
        transaction = self.zk.transaction()
        for number in range(count):
            transaction.create(f"{path}{number}", bytes(size), self.acl(acl_entries), ephemeral=bool(flags & 1), sequence=bool(flags & 2))
        for result in transaction.commit():
            if isinstance(result, Exception) and not isinstance(result, (exceptions.RolledBackError, exceptions.RuntimeInconsistency)):
                raise result


def main():
    driver = Driver()
    for line in sys.stdin:
        command, text, *numbers = line.split()
        try:
            code = getattr(driver, command)(text, *map(int, numbers)) or 0
        except exceptions.ZookeeperError as error:
            code = getattr(error, "code", exceptions.ConnectionLoss.code)
        print(code, flush=True)


if __name__ == "__main__":
    main()
