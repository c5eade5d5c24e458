"""The rows of both comparison scripts in which the servers are far apart, and a client waits for each response."""
from functools import partial

ROLES = ("leader", "follower")
ROUND_TRIPS_MS = (2, 40)


def compare_distances(comparison, network, median_ms):
    """The warm servers of `comparison` use the links of `network`. `median_ms(servers, role)` measures writes through one server."""
    def measure(role, servers):
        link_ms, write_ms = network.measure_round_trip_ms(), median_ms(servers, role)
        return {"link_ms": link_ms, "p50_ms": write_ms, "round_trips": write_ms / link_ms}

    for round_trip_ms in ROUND_TRIPS_MS:
        network.set_round_trip_ms(round_trip_ms)
        rows = {role: f"{round_trip_ms} ms, {role}" for role in ROLES}
        comparison.measure({row: partial(measure, role) for role, row in rows.items()})
        comparison.print_table(f"three servers, {round_trip_ms} ms apart, one write at a time", [
            (row, key, f"through the {role}: {title}") for role, row in rows.items()
            for key, title in (("p50_ms", "median, ms"), ("link_ms", "measured round trip of a link, ms"), ("round_trips", "round trips"))])
