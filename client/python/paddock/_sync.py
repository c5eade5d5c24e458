"""The API for threads and greenlets. Each call blocks its caller, and _core.py implements it."""
import dis
import functools
import inspect
import sys
import threading
import weakref
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Self, cast

from . import _core
from ._errors import Closed
from ._values import (
    DEFAULT_TIMEOUT,
    ChildNodesState,
    ChildrenState,
    ConnectionStatus,
    Data,
    Default,
    Event,
    File,
    GroupState,
    InstanceInfo,
    Layout,
    LeaderState,
    Node,
    NodeInfo,
    NodeState,
    ServiceState,
    TlsFiles,
    UserLogin,
    WriteOp,
)
from ._waiting import run

_this_thread = threading.local()
_WITH_INSTRUCTION = dis.opmap["LOAD_SPECIAL"]


class _Thread:
    """Stands for a thread, whose ident can be used again."""


def _current_owner() -> object:
    # A thread's main greenlet counts as the thread, so importing greenlet does not change the owner of a held lock.
    current_greenlet = getattr(sys.modules.get("greenlet"), "getcurrent", None)
    if current_greenlet and current_greenlet().parent is not None:
        return current_greenlet()
    return vars(_this_thread).setdefault("owner", _Thread())


class _GuardedExit:
    """Makes an __exit__ method safe against Ctrl-C.

    Python can raise KeyboardInterrupt before the first statement of __exit__, which would leave a lock held for as long as
    the process lives. A `with` statement looks up __exit__ before it calls __enter__, and drops the result when the block
    is over, whatever happens. So each lookup returns a new object, and _end_with_block() ties the resource to its lifetime.
    """

    def __init__(self, method: Any) -> None:
        self._method = method

    def __get__(self, manager: object, _: object = None) -> Any:
        if manager is None:
            return self._method
        bound = functools.partial(self._method, manager)
        # Other code may drop the method while the work runs, or use it for several blocks.
        caller = sys._getframe().f_back
        if caller and caller.f_code.co_code[caller.f_lasti] == _WITH_INSTRUCTION:
            _this_thread.exit = weakref.ref(bound)
        return bound


def _guarded[T](method: T) -> T:
    return cast(T, _GuardedExit(method))


def _end_with_block(manager: object, resource: _core.Resource, **exit_arguments: object) -> None:
    """For __enter__. Has no effect if that was not called by a `with` statement."""
    reference = vars(_this_thread).pop("exit", None)
    if reference and (bound := reference()) and bound.args[0] is manager:
        bound.keywords.update(exit_arguments)
        is_finalizing = sys.is_finalizing  # the interpreter may then drop the frames of a daemon thread that still works
        resource.exit_guard = weakref.ref(bound, lambda _: None if is_finalizing() else resource.abandon())


def _raise_replaced_exit(error: BaseException, already_handled: BaseException | None) -> None:
    """A write in the work's clean-up can replace KeyboardInterrupt or SystemExit by a LockLost, which lead() would catch."""
    while (earlier := error.__context__) is not None and earlier is not already_handled:
        if isinstance(earlier, KeyboardInterrupt | SystemExit):
            raise earlier
        error = earlier


def _is_plain_function(work: object) -> bool:
    is_lazy = inspect.iscoroutinefunction(work) or inspect.isgeneratorfunction(work) or inspect.isasyncgenfunction(work)
    return callable(work) and not is_lazy


class Lock[H: Held = Held](_core.LockBase):
    """A lock that has not been taken yet. Use it in a `with` statement, or call acquire().

    Each use contends separately, so threads may share the object. Inside the block, the calls that the same thread or
    greenlet makes on the connection belong to the lock, as those of Held do. Leaving the block releases the lock, and
    raises LockLost if it was lost, unless another exception is in flight.

    A pooled thread that has entered a block may go on to serve other requests, each in its own contextvars context. Their locks
    are not nested in this one, but the thread's calls on the connection fail if any block that it has entered is lost. A
    generator shares its context with its caller, so use acquire() there.
    """

    def __init__(self, request: _core.LockRequest, handle: type[H]) -> None:
        self._request, self._handle = request, handle

    def acquire(self) -> H:
        """Waits for the lock, and returns a handle that any thread may release.

        The lock belongs to no thread: only the handle's own calls are fenced, and a second acquire() waits for the first.

        `with handle:` gives it the behavior of a block. A handle that is acquired inside another lock's block is lost when that
        block ends.
        """
        return self._take(_core.Claim(self._request), for_block=False)

    def _take(self, claim: _core.Claim, for_block: bool) -> H:
        try:
            return self._handle(run(claim.acquire(for_block)))
        except BaseException:
            claim.abandon()
            raise

    def __enter__(self) -> H:
        claim = _core.Claim(self._request)
        _end_with_block(self, claim, claim=claim)
        return self._take(claim, for_block=True)

    @_guarded
    def __exit__(self, kind: object, error: BaseException | None, traceback: object, claim: _core.Claim | None = None) -> None:
        run((claim or self._request.block_of_caller()).leave_block(error))


class _Registered:
    def __init__(self, registration: _core.Registration) -> None:
        self._registration = registration
        run(registration.open())

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self._registration}>"

    def close(self) -> None:
        """Ends it. Any thread may call this, and more than once."""
        run(self._registration.end())

    def __enter__(self) -> Self:
        _end_with_block(self, self._registration)
        return self

    @_guarded
    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        run(self._registration.end(error))


class Membership(_Registered):
    """Keeps a member in its group, also through new sessions, until it is closed or garbage collected."""


class KeptNode(_Registered):
    """Keeps an ephemeral node, also through new sessions, until it is closed or garbage collected."""

    def __init__(self, node: _core.KeptNode) -> None:
        self._node = node
        super().__init__(node)

    def set(self, data: Data, *, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Replaces the data without deleting the node, and waits until the servers have it. It is not fenced.

        After Unavailable, an interrupt or NodeExists (another client has the node), the client keeps the new data and writes it when
        it can. After any other error, it keeps the previous data. Among concurrent calls, the last to start wins.
        """
        run(self._node.set(data, timeout))


class InstanceRegistration(_Registered):
    """Keeps an instance of a service registered, also through new sessions, until it is closed or garbage collected."""

    def __init__(self, instance: _core.RegisteredInstance) -> None:
        self._instance = instance
        super().__init__(instance)

    def set_healthy(self, is_healthy: bool, *, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Marks the instance as healthy or not. An unhealthy one stays registered, but DNS, Curator and instances() omit it.

        It waits until the servers have the change. Even after Unavailable, the client keeps the new health, and writes it
        when it can. Repeating the current health sends nothing.

        While a later registration of the same address and port has the node, this only stores the health, with which the
        instance returns. If that turns it unhealthy, a warning is logged.
        """
        run(self._instance.set_healthy(is_healthy, timeout))


class Watch[T](_Registered):
    """An iterator over the current state and each later one. It ends when it or its connection is closed.

    A slow reader misses intermediate states, but never the latest. It raises LockLost at the loss of the lock that the
    reader is in, or that it was started through, until that lock is released.
    """

    def __init__(self, subscription: _core.Subscription[T]) -> None:
        self._subscription = subscription
        super().__init__(subscription)

    def next(self, timeout: float | None = None) -> T:
        """Returns the next state. Raises TimeoutError if there is none in time, and Closed after the end."""
        return run(self._subscription.next(timeout))

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> T:
        try:
            return self.next()
        except Closed:
            raise StopIteration from None


class Calls:
    """The calls that a Connection and a Held lock have in common. Timeouts are in seconds, and None waits without limit.

    Reads see every write that was complete when they began. A write is never applied twice.
    """

    _scope: _core.Scope

    def lock(self, path: str, timeout: float | Default | None = Default.TIMEOUT, *, cancel: Event | None = None,
             min_hold: float | None = None) -> Lock:
        """Returns an exclusive lock, which serves its contenders in order of arrival and is not reentrant.

        The wait for it raises LockTimeout after `timeout` (0 tries once), and Cancelled when `cancel` is set.

        `min_hold` is for a job that several hosts start at the same time. Leaving the block then waits until the lock has
        been held for that many seconds, also after an exception, and the default timeout is 0. Ctrl-C, `cancel` and
        close() end that wait. The hold must cover the difference of the hosts' clocks, and 30 s of waiting for a server.
        """
        return Lock(_core.LockRequest(self._scope, "lock", path, timeout, cancel, min_hold=min_hold), Held)

    def read_lock(self, path: str, timeout: float | None = None, *, cancel: Event | None = None) -> Lock:
        """Like lock(), but admits any number of readers while there is no writer."""
        return Lock(_core.LockRequest(self._scope, "read_lock", path, timeout, cancel), Held)

    def write_lock(self, path: str, timeout: float | Default | None = Default.TIMEOUT, *, cancel: Event | None = None,
                   min_hold: float | None = None) -> Lock:
        """Like lock(), and excludes the holders of read_lock()."""
        return Lock(_core.LockRequest(self._scope, "write_lock", path, timeout, cancel, min_hold=min_hold), Held)

    def semaphore(self, path: str, permits: int, timeout: float | None = None, *, cancel: Event | None = None) -> Lock:
        """Like lock(), but admits `permits` holders. All of them must give the same number.

        To change the number, write it while nobody holds the semaphore, as in set(path, b"4"). Do not put the path below that of
        another semaphore, which would count it as a holder.
        """
        return Lock(_core.LockRequest(self._scope, "semaphore", path, timeout, cancel, permits), Held)

    def lead(self, path: str, work: Callable[[Held], object], *, shutdown: Event | None = None,
             step_down: Callable[[], object] | None = None) -> None:
        """Waits to be elected and calls work(held). After each loss, it campaigns again and calls it again.

        Returns when `work` returns without a loss, or after `shutdown` is set, which a signal handler may do. That makes
        is_lost() true, but the leader can still read and write to save its state. An exception from `work` ends the
        campaign and passes on, unless it reports only the loss of the leadership. UnknownOutcome and Unavailable always end
        only the term: lead() logs a warning, and campaigns again after 1 s.

        The same applies to an ExceptionGroup of these errors. If no server answers a write after `shutdown`, lead() logs the
        error and returns. After close(), it raises Closed, unless an atexit handler has called close().

        step_down() runs after each term's work, however that has ended, and before the leadership is released. Its calls are
        fenced as the work's are. An exception from it ends lead().
        """
        wrong_work = "lead() needs a plain function; use paddock.aio for `async def`, and no generator"
        if not _is_plain_function(work) or (step_down is not None and not _is_plain_function(step_down)):
            raise TypeError(wrong_work)
        claim = _core.Claim(_core.LockRequest(self._scope, "lead", path, None, shutdown))
        already_handled = sys.exception()
        try:
            claim.start()
            while hold := run(claim.next_term(_current_owner())):
                try:
                    hold.check()
                    result = work(Held(hold))
                except Exception as error:
                    if not claim.absorb(error):
                        raise
                    _raise_replaced_exit(error, already_handled)
                else:
                    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
                        if inspect.iscoroutine(result):
                            result.close()
                        raise TypeError(wrong_work)
                finally:
                    if step_down is not None and not claim.is_inherited():
                        step_down()
            run(claim.end())
        except BaseException as error:
            run(claim.end(error))
            if not claim.is_stopped_by_exit(error):
                raise
        finally:
            claim.abandon()

    def leader(self, path: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> str:
        """Returns the `id` of the leader, or of an exclusive lock's holder. Raises NoNode if there is none."""
        return run(self._scope.of_caller().leader(path, timeout))

    def enqueue(self, queue: str, data: Data, *, priority: int = 100, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Adds an item to a work queue, and creates the queue if needed.

        Items are delivered by priority, from 0 to 999, and then by age. Repeating the call after UnknownOutcome can add a duplicate.
        """
        run(self._scope.of_caller().enqueue(queue, data, priority, timeout))

    def take(self, queue: str, timeout: float | None = None, *, cancel: Event | None = None, max_attempts: int = 10) -> Lock[Item]:
        """Like lock(), but waits for a free item of a work queue, and claims it. LockTimeout means that no item was free.

        Unless the block calls Item.complete(), the item returns to the queue, also after an exception or a crash. Its next delivery
        starts a second late, even if that exceeds the timeout. After `max_attempts` deliveries, the next worker moves the item to
        the queue QUEUE/failed, and logs that. 0 means no limit.

        Workers that ask at the same time may get items of one priority out of order. kazoo's LockingQueue can share the queue.
        """
        return Lock(_core.LockRequest(self._scope, "take", queue, timeout, cancel, max_attempts), Item)

    def join(self, group: str, member: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> Membership:
        """Adds `member` to the group until the result is closed. A crashed process stays until its session expires."""
        return Membership(_core.membership(self._scope, group, member, timeout))

    def members(self, group: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> list[str]:
        """Returns the sorted members. A group that nobody has joined is empty."""
        return run(self._scope.of_caller().names("members", group, timeout))

    def keep_node(self, path: str, data: Data = b"", *, timeout: float | None = DEFAULT_TIMEOUT) -> KeptNode:
        """Creates an ephemeral node and its missing parents, and keeps it until the result is closed.

        The client creates it again after a lost session or a deletion, and undoes any change of its data. It is not fenced, and is
        no lock: if another client creates the node between two sessions, this one logs a warning and waits.

        Raises NodeExists if the node exists, or if this connection already keeps it. The node of a crashed process exists until its
        session expires. Change the data with KeptNode.set(); this connection's set() refuses the node.
        """
        return KeptNode(_core.KeptNode(self._scope, path, data, timeout))

    def barrier(self, path: str, parties: int, timeout: float | None = None, *, cancel: Event | None = None) -> None:
        """Waits until at least `parties` callers are waiting at `path`, and lets all of them pass. They must give the same number.

        The path can be used again at once, and a caller that arrives after a round has opened waits for the next one. After an
        expired session, the call passes if a round has opened meanwhile, and otherwise joins again. A write to `path` itself looks
        like such a round. A party that crashes while it waits counts until its session expires.

        Raises LockTimeout after `timeout` (0 passes only if the caller completes the round), and Cancelled when `cancel` is set.
        After an error, the caller no longer counts, but the others may have passed.
        """
        run(self._scope.of_caller().barrier(path, parties, timeout, cancel))

    def add(self, path: str, delta: int = 1, *, timeout: float | None = DEFAULT_TIMEOUT) -> int:
        """Adds `delta` to a 64-bit counter, and returns the new value. A missing node counts as 0, and is created with its parents.

        The node holds decimal digits, as kazoo's Counter does, or with layout="curator" the eight bytes of a DistributedAtomicLong.
        After UnknownOutcome, `delta` was added once or not at all. A read cannot tell which, because another client may have
        written the same value.
        """
        return run(self._scope.of_caller().add(path, delta, timeout))

    def next_id(self, path: str, count: int = 1, *, timeout: float | None = DEFAULT_TIMEOUT) -> int:
        """Reserves `count` consecutive ids from a counter, and returns the first. Ids start at 1.

        The call repeats after an unknown outcome, so ids can have gaps. They repeat only if the counter is lowered, as by a restore,
        so they are no fencing tokens. With many clients, reserve blocks of ids.
        """
        return run(self._scope.of_caller().next_id(path, count, timeout))

    def register_instance(self, service: str, address: str, port: int, *, tags: Iterable[str] = (),
                          metadata: Mapping[str, str] | None = None, healthy: bool = True, payload_class: str | None = None,
                          timeout: float | None = DEFAULT_TIMEOUT) -> InstanceRegistration:
        """Registers an instance until the result is closed. That of a crashed process stays until its session expires.

        `service` is a name such as "web", which stands for "/services/web", or such a path with another base. DNS, Consul's API,
        `paddock service` and Curator see the instance. If several connections register one address and port, the last one
        keeps the node, and an earlier one returns when that one leaves.

        With `healthy=False`, consumers omit the instance until set_healthy(True). It still replaces a healthy predecessor.

        `payload_class` is the Java class as which Curator and Spring read the tags and metadata. If there are any, the default is
        "java.lang.Void", which Curator 4.2 and later read as a null payload, whatever class they expect. Curator 4.0 needs the
        class that it expects, or its lookup of the whole service fails. Spring always needs
        "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance", which adds the health and an http URI.

        With a chroot, the discovery ports see it only if their base path includes the chroot. A missing base is created so that
        everyone may read it and add services. If another client disables the instance, that lasts until its health or session
        changes.
        """
        return InstanceRegistration(_core.RegisteredInstance(self._scope, service, address, port, tags, metadata, healthy,
                                                             payload_class, timeout))

    def instances(self, service: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> list[InstanceInfo]:
        """Returns the healthy instances of a service, whoever has registered them, sorted by address and port.

        As with Consul's `?passing`, the name matches in any letter case, and an unknown service is empty.
        """
        return run(self._scope.of_caller().instances(service, timeout))

    def get(self, path: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> Node:
        """Returns the node's data and version, or raises NoNode."""
        return run(self._scope.of_caller().get(path, timeout))

    def exists(self, path: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> NodeInfo | None:
        """Returns the node's metadata, or None if it does not exist."""
        return run(self._scope.of_caller().exists(path, timeout))

    def children(self, path: str, *, timeout: float | None = DEFAULT_TIMEOUT) -> list[str]:
        """Returns the sorted names of the node's children, or raises NoNode."""
        return run(self._scope.of_caller().children(path, timeout))

    def create(self, path: str, data: Data = b"", *, sequential: bool = False, ttl: float | None = None,
               timeout: float | None = DEFAULT_TIMEOUT) -> str:
        """Creates the node and its missing parents, and returns its path. Raises NodeExists.

        With `sequential`, the servers append a growing ten-digit number to the name. Put a UUID into the name, so that you can
        find the node after UnknownOutcome.

        With `ttl`, they delete the node when it has had no write for that many seconds and has no children. They check once a
        minute, and need extendedTypesEnabled=true.
        """
        return run(self._scope.of_caller().create(path, data, sequential, ttl, timeout))

    def set(self, path: str, data: Data, version: int | None = None, *, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Writes the node, and creates it and its parents if needed. With `version`, it must exist and have that version."""
        run(self._scope.of_caller().set(path, data, version, timeout))

    def remove(self, path: str, version: int | None = None, *, recursive: bool = False, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Deletes a node that has no children. With `version`, it must have that version.

        With `recursive`, it deletes everything below the node too, and a missing node is no error. That is not atomic: after an
        error, a part may be gone, and the call can be repeated. It refuses the root, and a tree with a node that this connection
        keeps or a lock that the call belongs to.
        """
        run(self._scope.of_caller().remove(path, version, recursive, timeout))

    def multi(self, operations: Iterable[WriteOp], *, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Applies all operations or none. Raises the error of the first one that failed."""
        run(self._scope.of_caller().multi(operations, timeout))

    def watch(self, path: str) -> Watch[NodeState]:
        """Follows a node. A missing node and 5 s without a connection are states with an `error`, and the watch continues."""
        return Watch(_core.Subscription(self._scope, "watch", path, _core.node_state))

    def watch_members(self, group: str) -> Watch[GroupState]:
        """Follows members(), as watch() follows a node."""
        return Watch(_core.Subscription(self._scope, "watch_members", group, _core.group_state))

    def watch_instances(self, service: str) -> Watch[ServiceState]:
        """Follows instances(), as watch() follows a node."""
        return Watch(_core.instances_watch(self._scope, service))

    def watch_children(self, path: str) -> Watch[ChildrenState]:
        """Follows children(), as watch() follows a node."""
        return Watch(_core.Subscription(self._scope, "watch_children", path, _core.children_state))

    def watch_child_nodes(self, path: str) -> Watch[ChildNodesState]:
        """Follows the children of a node with their data, as watch() follows a node.

        A change reads only the child that has changed, or the names and the new children. A state is no snapshot: it can show a
        part of a multi(). While a child is unreadable, the `error` is NoAuth, whose message names that child.
        """
        return Watch(_core.nodes_watch(self._scope, "watch_child_nodes", path))

    def watch_tree(self, path: str) -> Watch[ChildNodesState]:
        """Follows a node and all nodes below it, as watch_child_nodes() follows a directory. The keys of `nodes` are full paths.

        An unreadable node is omitted with its subtree. The `error` is NoAuth only if `path` itself is unreadable.
        """
        return Watch(_core.nodes_watch(self._scope, "watch_tree", path))

    def watch_leader(self, path: str) -> Watch[LeaderState]:
        """Follows leader(), as watch() follows a node. It lags, and can miss a term, so never act as the leader because of it."""
        return Watch(_core.Subscription(self._scope, "watch_leader", path, _core.leader_state))

    def status(self) -> ConnectionStatus:
        """Returns the state of the connection and the session's id, without waiting for a server."""
        return run(self._scope.status())

    def watch_status(self) -> Watch[ConnectionStatus]:
        """Follows status(). A slow reader gets the last 100 changes in order. A rejected login raises AuthFailed.

        Use it for logs and health checks. A lock can be lost in any state, so it never replaces is_lost().
        """
        return Watch(_core.StatusSubscription(self._scope))


class Held(Calls, _core.HeldBase):
    """A held lock or leadership, which any thread may use.

    The servers apply its writes only while the lock is held. At a loss its calls raise LockLost, or UnknownOutcome for a
    write that was already sent. A lock that is taken through it is lost with it. Watches and memberships outlast it.
    """

    def __init__(self, hold: _core.Hold) -> None:
        self._hold = hold
        self._scope = _core.Scope(hold.client, hold)

    def sleep(self, seconds: float | None) -> None:
        """Sleeps, but raises LockLost as soon as is_lost() is true. None sleeps until then."""
        run(self._hold.sleep(seconds))

    def release(self) -> None:
        """Releases the lock, and raises LockLost if it was not held throughout. A second call does nothing."""
        run(self._hold.release())

    def __enter__(self) -> Self:
        """Uses the result of acquire() for a block, as if the caller had entered the Lock."""
        self._hold.enter()
        _end_with_block(self, self._hold.claim)
        return self

    @_guarded
    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        run(self._hold.claim.end(error))


class Item(Held, _core.ItemBase):
    """An item of a work queue, and the lock that is its claim."""

    def complete(self, operations: Iterable[WriteOp] = (), *, timeout: float | None = DEFAULT_TIMEOUT) -> None:
        """Removes the item and applies `operations`, all or nothing, and only while the claim is held.

        So the operations apply exactly once for each item. The call repeats a request that gets no response. After UnknownOutcome,
        the item is either complete or delivered again. NoNode means that it is already complete, that someone has deleted it, or
        that a node of `operations` is missing. The claim lasts until it is released.
        """
        run(self._scope.of_caller().complete(self._hold, operations, timeout))


class Connection(Calls):
    """The result of connect(). Threads may share it, and a forked child gets its own session at its first call."""

    def __init__(self, client: _core.Client) -> None:
        self._client = client
        self._scope = _core.Scope(client)

    def __repr__(self) -> str:
        return f"<paddock.Connection {self._client}>"

    def close(self) -> None:
        """Ends all waits and watches, and makes every is_lost() true. The session ends when all locks are released.

        It waits for that, unless the caller is inside a lock's block or a handle from acquire() has not been released.
        It releases no handle, and logs a warning for each.

        If another thread holds a lock when the process exits, the outcome depends on close(). Without it, the session expires
        after its timeout. With TLS or SASL, the process then ends before OpenSSL frees its state, which can skip the exit
        handlers of other C libraries. After close(), the process waits up to 2 s for other threads to release their locks. The
        session ends if no lock remains, or if no other Python thread is alive.
        """
        run(self._client.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.close()


def connect(servers: str | None = None, *, profile: File | None = None, session_timeout: float = 30, layout: Layout = "both",
            id: str = "", tls: TlsFiles | None = None, login: UserLogin | None = None, private_nodes: bool = False) -> Connection:
    """Returns a connection at once. It connects at its first call, and reconnects and starts new sessions by itself.

    servers: such as "zk1,zk2:2182,[fd00::3]". A path at the end must exist, and becomes the root of all paths.
    profile: instead of `servers`, the path of a profile, such as one from `paddock init`. It has the servers, the TLS files
        and the login, and is read at once. `tls` and `login` replace its own. The environment is never read.
    session_timeout: for how many seconds the locks of a crashed process stay taken.
    layout: the library with which paths are shared. "both" excludes the locks and elections of kazoo and of Curator, and uses
        kazoo's layout for semaphores, groups and counters.
    id: what others see as the holder or leader. The default is "host:pid".
    private_nodes: only clients with the same login or certificate may use the nodes that this one creates.

    Reads, writes and locks need no thread of their own. Other calls run on up to 40 native threads, and further ones are queued.
    Each event loop, and each waiting thread or greenlet, uses one file descriptor. No Python code runs on the native threads, so
    a program without an event loop gets log messages during its next call, wait or check().

    A forked child gets its own session. There, the parent's locks count as lost, and its watches raise Forked. fork() waits for
    the client's name lookups and Kerberos requests in progress, for up to 2 s.
    """
    fields = _core.connection_fields(servers, profile, session_timeout, layout, id, tls, login, private_nodes)
    return Connection(_core.Client(fields, _current_owner, is_async=False))
