"""A proxy for faults that must strike at the same request in every run."""
import socket
import socketserver
import struct
import threading

HANDSHAKE, PING = 0, 11
CREATES = {1, 15}
WRITES = {*CREATES, 2, 5, 7, 14}  # and delete, setData, setACL, multi


def read_frame(stream):
    head = stream.read(4)
    return head + stream.read(struct.unpack(">i", head)[0]) if len(head) == 4 else b""


class LockStep(socketserver.ThreadingTCPServer):
    """Passes on one request at a time, or closes the connection unless `admits(opcode)`. The client must set no watch."""

    def __init__(self, target, admits):
        super().__init__(("127.0.0.1", 0), None)
        self.target, self.admits = target, admits
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    def finish_request(self, request, _):
        try:
            with socket.create_connection(self.target) as server, request.makefile("rb") as requests, server.makefile("rb") as replies:
                request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for number, frame in enumerate(iter(lambda: read_frame(requests), b"")):
                    if not self.admits(struct.unpack_from(">i", frame, 8)[0] if number else HANDSHAKE):
                        break
                    server.sendall(frame)
                    request.sendall(read_frame(replies))
        except ConnectionError:
            pass  # the shell was killed

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
