"""The intended differences between Paddock and Apache ZooKeeper. docs/compatibility.md lists the same ones for users."""

# Their certificates name a source that says "revoked", or that does not respond.
REVOKED = {"revoked", "revoked_by_crl", "revoked_by_ocsp", "of_revoked_intermediate"}
UNREACHABLE_SOURCE = {"source_is_down", "of_server_only_intermediate", "without_policy", "outside_constraints"}


def reason_for(row, client, offer, is_admitted_by_apache):
    """Returns why only one of the servers admits this caller, or None."""
    if is_admitted_by_apache:
        if row["revocation"] == "ocsp" and row["clientAuth"] != "none":
            if client in REVOKED:
                return "ocsp without crl refuses a revoked certificate"
            if client in UNREACHABLE_SOURCE:
                return "ocsp without crl refuses a certificate whose source does not respond"
        if row["clientAuth"] == "want" and client == "md5":
            return "with clientAuth=want, ZooKeeper makes a TLS 1.3 client withhold an MD5 certificate, and admits it as anonymous"
        return None
    if row["password"] == "not_for_trust_store":
        return "a JKS trust store needs no password"
    if row["port"] == "peer" and row["protocols"] == "default" and offer == "1.3":
        return "peers accept TLS 1.3 by default"
    return None
