"""The settings that are combined, and a set of configurations that contains every possible pair of their values."""
import itertools
import random

from certificates import ODD_CAS

KEYS = {
    "ec": ["server_ec"],
    "rsa": ["server_rsa"],
    "chain": ["server_chain"],
    "expired_first": ["server_expired", "server_ec"],
    "future_first": ["server_future", "server_ec"],
    "client_key_first": ["server_for_clients", "server_for_servers"],
    "ec_and_rsa": ["server_ec", "server_rsa"],
}
# A "shared" store is the key store too.
TRUSTED = {
    "ca": ["ca"],
    "many": ["ca", "pinned", "pinned_expired", *ODD_CAS],
    "intermediate": ["intermediate"],
    "shared": ["ca"],
    "unset": [],
}
# The password, and how zoo.cfg gives it.
PASSWORDS = {
    "plain": ("changeit", "line"),
    "symbols": ("a b=c#d:!$", "line"),
    "file": ("changeit ", "file"),
    "empty": ("", "line"),
    "empty_file": ("", "file"),
    "escaped": ("pässwörd€", "escaped"),
    "non_ascii_file": ("пароль🔑", "file"),
    "latin_1": ("pässwörd", "latin_1"),
}
PROTOCOLS = {
    "default": {},
    "1.2": {"enabledProtocols": "TLSv1.2"},
    "1.3": {"enabledProtocols": "TLSv1.3"},
    "both": {"protocol": "TLSv1.3", "enabledProtocols": "TLSv1.3,TLSv1.2"},
    "old_too": {"enabledProtocols": "TLSv1,TLSv1.1,TLSv1.2"},
    "protocol_1.2": {"protocol": "TLSv1.2"},
    "protocol_1.3": {"protocol": "TLSv1.3"},
}


def suites(exchanges, *ciphers):
    return [f"TLS_{exchange}_WITH_{cipher}" for cipher in ciphers for exchange in exchanges.split()]


MODERN = ["TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256"]
GCM = ("AES_256_GCM_SHA384", "AES_128_GCM_SHA256")
CIPHERS = {
    "default": [],
    "modern": MODERN,
    "intermediate": MODERN + suites("ECDHE_ECDSA ECDHE_RSA DHE_RSA", *GCM, "CHACHA20_POLY1305_SHA256"),
    "ecdhe_rsa": suites("ECDHE_RSA", *GCM),
    "ecdhe_ecdsa": suites("ECDHE_ECDSA", *GCM),
    "cbc": suites("ECDHE_ECDSA ECDHE_RSA RSA", "AES_256_CBC_SHA", "AES_128_CBC_SHA256"),
    "java_8": [*suites("ECDHE_ECDSA ECDHE_RSA ECDH_ECDSA ECDH_RSA DHE_DSS", *GCM), "SSL_RSA_WITH_3DES_EDE_CBC_SHA",
               "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"],
}
FACTORS = {
    "port": ["client", "peer"],
    "format": ["pem", "jks", "pkcs12", "pkcs12_legacy", "pkcs12_without_mac", "pkcs12_unprotected", "pkcs12_of_openssl"],
    "keys": list(KEYS),
    "trusted": list(TRUSTED),
    "password": list(PASSWORDS),
    "protocols": list(PROTOCOLS),
    "ciphers": list(CIPHERS),
    "revocation": ["off", "crl", "ocsp", "crl_and_ocsp", "jvm_option"],
    "clientAuth": ["need", "want", "none"],
}
USUAL = {name: values[0] for name, values in FACTORS.items()}
# Configurations in which the caller's certificate alone decides, and mistakes, which would hide the pairs around them.
SINGLES = [
    {"trusted": "many"},
    {"trusted": "many", "revocation": "crl_and_ocsp"},
    {"trusted": "many", "revocation": "ocsp"},
    {"format": "pkcs12", "trusted": "shared"},
    {"format": "pkcs12_of_openssl", "trusted": "shared"},
    {"format": "pkcs12_of_openssl", "trusted": "unmarked"},
    {"format": "pkcs12", "trusted": "only_keys"},
    {"format": "jks", "trusted": "only_keys"},
    {"format": "pkcs12", "password": "wrong"},
    {"format": "pkcs12_without_mac", "password": "wrong"},
    {"format": "jks", "password": "not_for_trust_store"},
    {"format": "pem_with_des"},
    {"protocols": "1.2", "ciphers": "modern"},
    {"protocols": "1.3", "ciphers": "ecdhe_ecdsa"},
    {"keys": "ec", "ciphers": "ecdhe_rsa"},
    {"keys": "rsa", "ciphers": "ecdhe_ecdsa"},
    {"ciphers": "only_unavailable"},
    {"keys": "rsa", "ciphers": "dhe"},  # some builds of OpenSSL have no DHE, and then the test's client has none either
    {"port": "client", "ciphers": "misspelled"},  # Apache's election port then neither responds nor disconnects
    {"port": "client", "trusted": "unset"},
]


def can_work(row):
    """Whether these values, of some or all factors, can be part of a configuration that Apache ZooKeeper serves with."""
    def has(factor, *values):
        return row.get(factor) in values

    def has_other(factor, *values):
        return factor in row and row[factor] not in values
    return not any((
        has("format", "pem", "pkcs12_of_openssl") and has_other("keys", "ec", "rsa", "chain"),
        has("format", "pkcs12_of_openssl") and has("trusted", "shared"),
        has("password", "escaped", "non_ascii_file", "latin_1") and has_other("format", "jks"),
        has("ciphers", "modern") and has("protocols", "1.2", "old_too"),
        has("ciphers", "modern") and has("port", "peer") and has("protocols", "default", "protocol_1.2"),
        has("port", "client") and has("trusted", "unset") and has("clientAuth", "need"),
        has("protocols", "1.3") and has_other("ciphers", "default", "modern", "intermediate"),
        has("ciphers", "ecdhe_rsa") and has("keys", "ec", "expired_first", "future_first"),
        has("ciphers", "ecdhe_ecdsa") and has("keys", "rsa", "chain", "client_key_first"),
    ))


def covering(strength):
    """Configurations in which each possible value (strength 1) or pair of values (2) occurs. Always the same ones."""
    chooser = random.Random(1)

    def parts_of(row):
        return {frozenset(part) for part in itertools.combinations(row.items(), strength)}

    def complete(row):
        for factor in chooser.sample(list(FACTORS), len(FACTORS)):
            if factor not in row:
                rows = [row | {factor: value} for value in chooser.sample(FACTORS[factor], len(FACTORS[factor]))]
                row = max(filter(can_work, rows), key=lambda each: len(parts_of(each) & missing), default=None)
                if row is None:
                    return None
        return row

    wanted = [dict(zip(factors, values, strict=True)) for factors in itertools.combinations(FACTORS, strength)
              for values in itertools.product(*(FACTORS[factor] for factor in factors))]
    wanted = list(filter(can_work, wanted))
    missing = {frozenset(part.items()) for part in wanted}
    rows = []
    for part in wanted:
        while frozenset(part.items()) in missing:
            row = max(filter(None, (complete(part) for _ in range(20))), key=lambda each: len(parts_of(each) & missing), default={})
            missing -= parts_of(row)
            rows += [USUAL | row] if row else []
    return rows


def configurations(is_short):
    ports = ["client"] if is_short else FACTORS["port"]
    singles = [USUAL | {"port": port} | single for single in SINGLES for port in ports if single.get("port", port) == port]
    return covering(1 if is_short else 2) + singles
