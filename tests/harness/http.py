"""HTTP as tools of operators speak it."""
import http.client
import json
from dataclasses import dataclass


@dataclass
class Answer:
    status: int
    type: str  # Content-Type without blanks, or None
    text: str  # or its bytes, if they are asked for
    headers: dict

    def json(self):
        return json.loads(self.text)


def ask(port, path, method="GET", body=None, headers=None, timeout=60, raw=False, host="127.0.0.1"):
    connection = http.client.HTTPConnection(host, port, timeout=timeout)
    try:
        connection.request(method, path, body=body, headers=headers or {})
        answer = connection.getresponse()
        kind = answer.getheader("Content-Type")
        said = answer.read()
        return Answer(answer.status, kind and kind.replace(" ", ""), said if raw else said.decode(errors="replace"),
                      dict(answer.getheaders()))
    finally:
        connection.close()
